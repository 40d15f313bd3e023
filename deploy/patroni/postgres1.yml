# Patroni's configuration of the first of two PostgreSQL servers. README.md beside this file says how to start it.
scope: pg                                   # the name of the pair, the same at both
name: postgres1
restapi:                                    # where the other server and load balancers ask who leads
  listen: 127.0.0.1:8101
  connect_address: 127.0.0.1:8101
postgresql:
  listen: 127.0.0.1:5501
  connect_address: 127.0.0.1:5501
  data_dir: data/postgres1
  pgpass: data/postgres1.pgpass
  bin_dir: /usr/lib/postgresql/15/bin
  authentication:                           # the same at both
    superuser: {username: postgres, password: change-me}
    replication: {username: replicator, password: change-me-too}

# What the pair begins with. From then on it is in the store, and `patronictl edit-config` changes it.
bootstrap:
  dcs:
    # A primary that dies is replaced `ttl` seconds after its last sign of life. One that has lost the store stops before that, if
    # ttl is at least loop_wait + 2 * retry_timeout. Members of Bellwether take a ttl below 20 with --session-ttl-min alone.
    ttl: 20
    loop_wait: 5
    retry_timeout: 5
    synchronous_mode: true                  # a commit waits for the standby, so that no committed row is lost
    postgresql:
      use_pg_rewind: true                   # a primary that was replaced comes back as the standby
      parameters:
        unix_socket_directories: ''
      pg_hba:
        - host all all 127.0.0.1/32 scram-sha-256
        - host replication replicator 127.0.0.1/32 scram-sha-256
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
