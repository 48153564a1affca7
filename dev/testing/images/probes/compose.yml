# Run a copy from `copyProbeStack` in stack.ts, which also creates the files in ./mounts.
x-probe: &probe
  pull_policy: never
  depends_on: [peer, single]
  environment: { OVERRIDDEN: compose }
  extra_hosts: ["extra:127.0.0.9"]
  tmpfs: [/mnt/tmpfs, /covered, "/mnt/owned:uid=1000,gid=50,mode=0750"]
  secrets: [token]
  configs: [settings]

x-quiet: &quiet
  image: ftest-stand-in/static
  pull_policy: never
  command: [quiet]

services:
  glibc:
    <<: *probe
    image: ftest-stand-in/glibc
    hostname: glibc-host
    volumes:
      - glibc-named:/named
      - glibc-nocopy:/nocopy:nocopy
      - /mnt/volume
      - ./mounts/glibc/read-only:/mnt/read-only:ro
      - ./mounts/glibc/read-only.txt:/mnt/read-only.txt:ro
      - ./mounts/glibc/writable:/mnt/writable
      - ./mounts/glibc/writable.txt:/mnt/writable.txt

  musl:
    <<: *probe
    image: ftest-stand-in/musl
    hostname: musl-host
    volumes:
      - musl-named:/named
      - musl-nocopy:/nocopy:nocopy
      - /mnt/volume
      - ./mounts/musl/read-only:/mnt/read-only:ro
      - ./mounts/musl/read-only.txt:/mnt/read-only.txt:ro
      - ./mounts/musl/writable:/mnt/writable
      - ./mounts/musl/writable.txt:/mnt/writable.txt

  static:
    <<: *probe
    image: ftest-stand-in/static
    hostname: static-host
    volumes:
      - static-named:/named
      - static-nocopy:/nocopy:nocopy
      - /mnt/volume
      - ./mounts/static/read-only:/mnt/read-only:ro
      - ./mounts/static/read-only.txt:/mnt/read-only.txt:ro
      - ./mounts/static/writable:/mnt/writable
      - ./mounts/static/writable.txt:/mnt/writable.txt

  named-user:
    <<: *probe
    image: ftest-stand-in/glibc
    hostname: named-user-host
    user: alice
    group_add: [audio, "4242"]
    working_dir: /home/alice
    volumes:
      - named-user-named:/named
      - named-user-nocopy:/nocopy:nocopy
      - /mnt/volume
      - ./mounts/named-user/read-only:/mnt/read-only:ro
      - ./mounts/named-user/read-only.txt:/mnt/read-only.txt:ro
      - ./mounts/named-user/writable:/mnt/writable
      - ./mounts/named-user/writable.txt:/mnt/writable.txt

  restricted:
    <<: *probe
    image: ftest-stand-in/musl
    hostname: restricted-host
    cap_drop: [ALL]
    read_only: true
    volumes:
      - restricted-named:/named
      - restricted-nocopy:/nocopy:nocopy
      - /mnt/volume
      - ./mounts/restricted/read-only:/mnt/read-only:ro
      - ./mounts/restricted/read-only.txt:/mnt/read-only.txt:ro
      - ./mounts/restricted/writable:/mnt/writable
      - ./mounts/restricted/writable.txt:/mnt/writable.txt

  peer:
    <<: *quiet
    deploy: { replicas: 2 }

  single:
    <<: *quiet
    container_name: ftest-probe-single
    networks:
      default: { aliases: [nickname, single.stack.test] }

networks:
  default: { internal: true }

secrets:
  token: { file: ./mounts/token }

configs:
  settings: { file: ./mounts/settings }

volumes:
  glibc-named:
  glibc-nocopy:
  musl-named:
  musl-nocopy:
  static-named:
  static-nocopy:
  named-user-named:
  named-user-nocopy:
  restricted-named:
  restricted-nocopy:
