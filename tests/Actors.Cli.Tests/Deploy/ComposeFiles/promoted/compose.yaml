services:
  worker:
    build: { args: [BASE] }
    environment: [PLACE=production]
    stop_grace_period: 1s
