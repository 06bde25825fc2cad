FROM scratch
COPY files /
COPY start /bin/start
ENV PATH=/bin:/usr/bin
CMD ["sh", "/bin/start"]
