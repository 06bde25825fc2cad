# The image of the database has psql and BusyBox.
FROM scratch
COPY --from=postgres:MAJOR / /
COPY start /bin/start
COPY www /www
ENV PATH=/bin
CMD ["sh", "/bin/start"]
