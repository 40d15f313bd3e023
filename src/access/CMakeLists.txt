# Who may use a closed cluster: secrets, tokens, proofs and certificates, by OpenSSL alone.
bellwether_layer(access
  SOURCES authentication.cpp authority.cpp base32.cpp client_certificate.cpp fingerprint.cpp given_certificate.cpp grant.cpp host_permission.cpp
          key_bytes.cpp keyring.cpp keys.cpp login_name.cpp mark.cpp proof.cpp secret.cpp secure_heap.cpp token.cpp
  DEPENDS base
  LIBRARIES OpenSSL::Crypto)
