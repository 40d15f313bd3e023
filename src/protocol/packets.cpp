#include "protocol/packets.hpp"

namespace bellwether {

Packet::Packet() = default;
Packet::Packet(const Packet& other) = default;
Packet::Packet(Packet&& other) noexcept = default;
Packet& Packet::operator=(const Packet& other) = default;
Packet& Packet::operator=(Packet&& other) noexcept = default;
Packet::~Packet() = default;

}  // namespace bellwether
