bellwether_layer(transport
  SOURCES address.cpp admission.cpp answer_slots.cpp asio_impl.cpp backoff.cpp client_hello.cpp connection.cpp coroutine.cpp credentials.cpp
          dial.cpp discard.cpp doorkeeper.cpp first_byte.cpp recent_logins.cpp link_session.cpp listener.cpp log_in.cpp look_up.cpp
          memory_budget.cpp network.cpp node_certificates.cpp output_queue.cpp peer_link.cpp reach.cpp refusal.cpp replicas.cpp
          frame_decoder.cpp http_response.cpp socket_options.cpp stream.cpp tls_session.cpp tls_settings.cpp turns.cpp
          acceptor.cpp connection_table.cpp connection_users.cpp semaphore.cpp http_caller.cpp proxy.cpp url.cpp wait_queue.cpp
  DEPENDS access codec protocol base
  LIBRARIES bellwether_asio OpenSSL::SSL)

set_source_files_properties(asio_impl.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # all of Asio, which never changes

# An optimizing GCC inlines the operator delete of Asio's coroutine frames but not their operator new, and then takes the two for a
# mismatch. The option is public, because every coroutine over this layer has such a frame.
target_compile_options(${layer_prefix}transport PUBLIC $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:-Wno-mismatched-new-delete>)
bellwether_works_without_descriptors(transport)
