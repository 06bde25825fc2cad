FROM scratch
COPY files /
COPY start /bin/start
ENV PATH=/bin PGDATA=/var/lib/postgresql/data
USER 999
EXPOSE 5432
STOPSIGNAL SIGINT
CMD ["sh", "/bin/start"]
