ARG BASE
FROM $BASE
CMD echo "tested build in $PLACE"; sleep 9999
