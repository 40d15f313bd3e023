#include "service/token_audit.hpp"

#include <variant>
#include <vector>

#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "service/audit.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::service {
namespace {

constexpr std::size_t audited_name_bytes_max = 256;
constexpr std::size_t audited_keys_max = 8;

std::string describe_deletion(const KeyRange& keys) {
  if (keys.is_one_key()) return "deleted the key " + audited_name(keys.first);
  if (keys == keys_with_prefix({})) return "deleted all keys";
  if (keys == keys_with_prefix(keys.first)) return "deleted the keys under " + audited_name(keys.first);
  return "deleted the keys from " + audited_name(keys.first) +
         (keys.end.empty() ? " on" : " up to " + audited_name(keys.end));
}

// Lists the writes of one branch of a transaction. Both branches of a nested transaction count.
class WriteList {
 public:
  WriteList(Service& service, const std::vector<command::Operation>& operations) : service_(service) {
    add(operations);
  }

  std::string take() && {
    if (count_ > audited_keys_max)
      text_ += " and made " + std::to_string(count_ - audited_keys_max) + " more writes";
    return std::move(text_);
  }

 private:
  void add(const std::vector<command::Operation>& operations) {
    for (const command::Operation& operation : operations) {
      if (const auto* put = std::get_if<command::Put>(&operation)) {
        if (!is_lock(put->key, put->lease.value_or(no_lease)) && has_space())
          text_.append("put the key ").append(audited_name(put->key));
      } else if (const auto* deletion = std::get_if<command::Delete>(&operation)) {
        if (!is_unlock(deletion->keys) && has_space()) text_ += describe_deletion(deletion->keys);
      } else if (const auto* nested = std::get_if<command::Nested>(&operation)) {
        add(nested->transaction->operations);
        add(nested->transaction->otherwise);
      }
    }
  }

  bool has_space() {
    if (++count_ > audited_keys_max) return false;
    if (count_ > 1) text_ += ", ";
    return true;
  }

  // etcd's clients take a lock by putting the key NAME/LEASE with that lease, which is written in hexadecimal.
  static LeaseId lease_named_by(std::string_view key) {
    constexpr int hexadecimal = 16;
    return parse_integer<LeaseId>(key.substr(key.rfind('/') + 1), hexadecimal).value_or(no_lease);
  }
  static bool is_lock(std::string_view key, LeaseId lease) {
    return lease != no_lease && lease == lease_named_by(key);
  }
  bool is_unlock(const KeyRange& keys) const {
    const LeaseId lease = keys.is_one_key() ? lease_named_by(keys.first) : no_lease;
    if (lease == no_lease || service_.store() == nullptr) return false;
    const state::Store store = service_.store()->snapshot();
    const KeyRecord* record = store.keys().present(keys.first);
    return record != nullptr && record->lease == lease;
  }

  Service& service_;
  std::string text_;
  std::size_t count_ = 0;
};

}  // namespace

std::string audited_name(std::string_view name) {
  return printable(name.substr(0, audited_name_bytes_max)) +
         (name.size() > audited_name_bytes_max ? "..." : "");
}

void audit_change(AuditTrail* trail, const Actor& actor, std::string_view what) {
  if (trail != nullptr && actor.grant && !what.empty() &&
      trail->admits(AuditTrail::Kind::change, actor.grant->name(), AuditTrail::Clock::now()))
    trail->write(audit_line(actor.grant.get(), actor.address, actor.protocol, what));
}

void audit_refusal(AuditTrail* trail, const Actor& actor, std::string_view call, std::string_view why) {
  if (trail == nullptr || !actor.grant ||
      !trail->admits(AuditTrail::Kind::refusal, actor.grant->name(), AuditTrail::Clock::now()))
    return;
  const std::string what =
      "was refused " + audited_name(call) + (why.empty() ? "" : ": " + audited_name(why));
  trail->write(audit_line(actor.grant.get(), actor.address, actor.protocol, what));
}

KeyAudit::KeyAudit(Service& service, Actor actor, const command::Transaction& transaction) {
  if (!actor.grant) return;
  trail_ = service.audit_trail();
  actor_ = std::move(actor);
  if_holds_ = WriteList(service, transaction.operations).take();
  otherwise_ = WriteList(service, transaction.otherwise).take();
}

void KeyAudit::on_outcome(const std::expected<Outcome, ErrorAnswer>& outcome) const {
  if (outcome && outcome->verdict == Outcome::Verdict::done)
    return audit_change(trail_, actor_, outcome->holds ? if_holds_ : otherwise_);
  const bool is_unknown =
      outcome ? outcome->verdict == Outcome::Verdict::forgotten : outcome.error().code == ErrorCode::unknown;
  if (!is_unknown || (if_holds_.empty() && otherwise_.empty())) return;
  const char* separator = if_holds_.empty() || otherwise_.empty() ? "" : ", or ";
  audit_change(trail_, actor_, "may have " + if_holds_ + separator + otherwise_);
}

bool would_create(Service& service, std::string_view topic) {
  return !topic.empty() && service.audit_trail() != nullptr && service.logs() != nullptr &&
         service.logs()->logs().find(topic) == nullptr;
}

std::function<void(const ErrorAnswer*)> audit_creation(Service& service, Actor actor,
                                                       const std::string& topic) {
  return [&service, actor = std::move(actor), topic,
          is_logged = service.audit_trail()->creation_of(topic)](const ErrorAnswer* error) {
    if (*is_logged || (error != nullptr && error->code != ErrorCode::unknown)) return;
    *is_logged = true;
    service.audit_trail()->write(audit_line(actor.grant.get(), actor.address, actor.protocol,
                                            (error == nullptr ? "" : "may have ") +
                                                ("created the topic " + audited_name(topic)) +
                                                " automatically"));
    // A follower relays the response before it has the topic. The flag lasts until then, or the next append would be
    // logged, too.
    if (service.logs() != nullptr && would_create(service, topic))
      service.logs()->confirm([is_logged](const auto&) {});
  };
}

}  // namespace bellwether::service
