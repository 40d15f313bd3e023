# The node's options need only this part.
bellwether_layer(bucket_settings SOURCES cipher.cpp credentials_text.cpp role_key.cpp role_source.cpp settings.cpp
  DEPENDS settings transport access base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(bucket_settings)

bellwether_layer(bucket
  SOURCES checker.cpp download.cpp folder.cpp listing.cpp object_body.cpp object_name.cpp retrieval.cpp role_fetch.cpp s3_responses.cpp
    s3_store.cpp series_writer.cpp signer.cpp uploader.cpp
    auditor.cpp series_ends.cpp verifier.cpp
  DEPENDS bucket_settings backup storage transport codec protocol base
  LIBRARIES bellwether_expat nlohmann_json::nlohmann_json)
