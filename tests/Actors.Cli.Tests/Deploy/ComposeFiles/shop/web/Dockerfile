ARG BASE
FROM ${BASE} AS final
COPY web/serve.sh /serve.sh
CMD ["sh", "/serve.sh"]

FROM final AS unused
CMD ["false"]
