# Patroni's configuration of the second server. It takes over what the pair has already.
scope: pg
name: postgres2
restapi:
  listen: 127.0.0.1:8102
  connect_address: 127.0.0.1:8102
postgresql:
  listen: 127.0.0.1:5502
  connect_address: 127.0.0.1:5502
  data_dir: data/postgres2
  pgpass: data/postgres2.pgpass
  bin_dir: /usr/lib/postgresql/15/bin
  authentication:
    superuser: {username: postgres, password: change-me}
    replication: {username: replicator, password: change-me-too}
