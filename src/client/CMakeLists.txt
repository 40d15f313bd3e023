# What an answer means is decided without a socket, by the simulator, too.
bellwether_layer(client_attempts SOURCES attempts.cpp verdict.cpp DEPENDS protocol base)

bellwether_layer(client
  SOURCES appender.cpp backup_stream.cpp blocking_query.cpp cancellation.cpp command_sender.cpp describe.cpp group_builder.cpp
          connection_login.cpp etcd_barrier.cpp http_call.cpp http_client.cpp http_connection.cpp key_lock.cpp keyed_group.cpp
          leader_finder.cpp line_cutter.cpp lock_calls.cpp read_cursor.cpp
          member_connection.cpp members.cpp offset_commits.cpp outbox.cpp request.cpp rival_watch.cpp stdin_reader.cpp tail.cpp text_source.cpp
          routes.cpp window.cpp
  DEPENDS client_attempts base protocol codec records transport)
