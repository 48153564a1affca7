# Redis acknowledges a write before it syncs it, so a power failure loses the write.
version: 1
nodes: 1
start: redis-server --port 5001 --dir {data} --protected-mode no --appendonly yes --appendfsync no
client: resp 5001
write: SET {key} {value}
read: GET {key}
