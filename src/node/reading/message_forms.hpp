// node/reading/message_forms.hpp: says in which of the forms of records/message_forms.hpp a client gets its messages.
#pragma once

namespace bellwether::node {

// The forms that a client understands within one packet.
enum class MessageForms {
  // Messages of record batches are detailed and the others are plain, in any order.
  mixed,
  // The forms are the same, but a packet ends where the form changes.
  uniform,
  // All messages are plain, so a record batch gives only its values.
  values,
};

}  // namespace bellwether::node
