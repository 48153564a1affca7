# A proxy, two replicas in Node.js, a service in Python, a migration, PostgreSQL, and Redis.
services:
  proxy:
    image: ${IMAGES:-ftest-stand-in}/nginx
    ports: ["80"]
    volumes: ["./proxy.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on: [app]
  app:
    image: ${IMAGES:-ftest-stand-in}/node
    command: [node, /shop/app.cjs]
    user: "1000"
    environment:
      DATABASE_URL: postgres://shop:p%40ss%20word@db/orders
      REDIS_URL: redis://:opensesame@cache
      PRICES_URL: http://prices:8000
      BUG: ${BUG:-}
    volumes: ["./app.cjs:/shop/app.cjs:ro", "../../../../node_modules:/shop/node_modules:ro"]
    expose: ["8000"]
    restart: always
    deploy: { replicas: 2 }
    depends_on:
      migrate: { condition: service_completed_successfully }
      cache: { condition: service_started }
  prices:
    image: ${IMAGES:-ftest-stand-in}/python
    command: [python3, /prices.py]
    volumes: ["./prices.py:/prices.py:ro"]
  migrate:
    image: ${IMAGES:-ftest-stand-in}/postgres
    command: [psql, "postgres://shop:p%40ss%20word@db/orders", --file=/schema.sql]
    volumes: ["./schema.sql:/schema.sql:ro"]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: ${IMAGES:-ftest-stand-in}/postgres
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: p@ss word, POSTGRES_DB: orders }
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      { test: [CMD, pg_isready, --host=127.0.0.1, --username=shop, --dbname=orders], interval: 2s, retries: 30 }
  cache:
    image: ${IMAGES:-ftest-stand-in}/redis
    command: [--requirepass, opensesame]
volumes:
  data:
