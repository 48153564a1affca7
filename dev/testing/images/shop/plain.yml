# The same programs as the target `installed`.
services:
  app:
    image: ${IMAGES:-ftest-stand-in}/node
    command: [node, /shop/app.cjs]
    environment:
      { DATABASE_URL: "postgres://postgres:postgres@db/postgres", REDIS_URL: "redis://cache", BUG: "${BUG:-}" }
    volumes: ["./app.cjs:/shop/app.cjs:ro", "../../../../node_modules:/shop/node_modules:ro"]
    ports: ["8000"]
  db:
    image: ${IMAGES:-ftest-stand-in}/postgres
    environment: { POSTGRES_PASSWORD: postgres }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
  cache:
    image: ${IMAGES:-ftest-stand-in}/redis
