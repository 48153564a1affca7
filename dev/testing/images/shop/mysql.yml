# The application alone, with MariaDB or MySQL.
services:
  app:
    image: ${IMAGES:-ftest-stand-in}/node
    command: [node, /shop/app.cjs]
    environment: { DATABASE_URL: "mysql://shop:opensesame@db/orders", BUG: "${BUG:-}" }
    volumes: ["./app.cjs:/shop/app.cjs:ro", "../../../../node_modules:/shop/node_modules:ro"]
    ports: ["8000"]
    restart: always
  db:
    image: ${MYSQL_IMAGE:-ftest-stand-in/mariadb}
    environment:
      { MYSQL_RANDOM_ROOT_PASSWORD: "yes", MYSQL_USER: shop, MYSQL_PASSWORD: opensesame, MYSQL_DATABASE: orders }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
