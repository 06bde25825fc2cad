ARG BASE
FROM $BASE
RUN mkdir -p /etc /www /state /site/node_modules && echo shop:x:1654:1654::/:/bin/sh > /etc/passwd && echo from-image > /www/index.html \
    && echo library > /site/node_modules/lib && chown -R 1654:1654 /www /state && chmod 750 /www
VOLUME /state /tmp
