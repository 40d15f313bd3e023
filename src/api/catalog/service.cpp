#include "api/catalog/service.hpp"

#include <span>

#include "protocol/entry_fields.hpp"

namespace bellwether::catalog {
namespace {

constexpr std::uint8_t service_version = 1;
constexpr std::uint64_t outputs_apart_ms = 5 * 60 * 1000;

// These functions name the fields of each struct, in their order, for the writer and the reader alike.
template <typename Archive, typename AnyCheck>
void visit_check(Archive& archive, AnyCheck& check) {
  archive(check.id, check.name, check.notes, check.kind, check.target, check.method, check.headers,
          check.body, check.every_ms, check.timeout_ms, check.failures_before_critical,
          check.successes_before_passing, check.removes_after_ms, check.client);
  archive.additions(check.grpc_uses_tls, check.tls_skips_verify, check.tls_server_name,
                    check.disables_redirects, check.tcp_uses_tls, check.failures_before_warning,
                    check.external_type, check.external_definition);
  archive.additions(check.source);
}

template <typename Archive, typename AnyService>
void visit_service(Archive& archive, AnyService& service) {
  archive(service.id, service.name, service.tags, service.address, service.port, service.meta,
          service.tagged_addresses, service.weight_passing, service.weight_warning, service.has_tag_override,
          service.checks);
  archive.additions(service.external_node, service.external_uuid);
  archive.additions(service.also_at, service.source);
}

template <typename Archive, typename AnyFinding>
void visit_finding(Archive& archive, AnyFinding& finding) {
  archive(finding.health, finding.output, finding.time_ms);
}

class Writing {
 public:
  template <typename... Fields>
  void operator()(const Fields&... fields) {
    (field(fields), ...);
  }
  template <typename... Fields>
  void additions(const Fields&... fields) {
    if (((fields == Fields()) && ...)) {
      ++omitted_additions_;
      return;
    }
    for (; omitted_additions_ > 0; --omitted_additions_) field(std::string());
    Writing inner;
    inner(fields...);
    field(inner.take());
  }
  std::string take() { return out_.bytes(); }

 private:
  void field(std::uint64_t number) { out_.put(number); }
  void field(bool flag) { out_.put(static_cast<std::uint8_t>(flag)); }
  void field(Health health) { out_.put(static_cast<std::uint8_t>(health)); }
  void field(Check::Kind kind) { out_.put(static_cast<std::uint8_t>(kind)); }
  void field(Source source) { out_.put(static_cast<std::uint8_t>(source)); }
  void field(NodeId member) { field(number(member)); }
  void field(const std::string& text) { out_.put_long(text); }
  void field(const std::pair<std::string, std::string>& named) { (*this)(named.first, named.second); }
  void field(const Check& check) {
    Writing inner;
    visit_check(inner, check);
    field(inner.take());
  }
  template <typename Item>
  void field(const std::vector<Item>& items) {
    out_.put(static_cast<std::uint32_t>(items.size()));
    for (const Item& item : items) field(item);
  }

  FieldWriter out_;
  int omitted_additions_ = 0;
};

class Reading {
 public:
  explicit Reading(std::string_view bytes) : in_(std::as_bytes(std::span(bytes.data(), bytes.size()))) {}

  template <typename... Fields>
  void operator()(Fields&... fields) {
    (field(fields), ...);
  }
  // The copy of the reader yields zeros if there are no additions, and zeros are the defaults.
  template <typename... Fields>
  void additions(Fields&... fields) {
    if (!additions_) additions_.emplace(in_);
    Reading inner(additions_->take_long_view());
    inner(fields...);
  }
  bool is_sound() const { return is_sound_ && !in_.has_run_over(); }

 private:
  template <typename Choice>
  void choose(Choice& choice, Choice last) {
    const auto chosen = in_.take<std::uint8_t>();
    is_sound_ = is_sound_ && chosen <= static_cast<std::uint8_t>(last);
    if (is_sound_) choice = static_cast<Choice>(chosen);
  }
  void field(std::uint64_t& number) { number = in_.take<std::uint64_t>(); }
  void field(bool& flag) { flag = in_.take<std::uint8_t>() != 0; }
  void field(Health& health) { choose(health, Health::critical); }
  void field(Check::Kind& kind) { choose(kind, Check::Kind::external); }
  void field(Source& source) { choose(source, Source::file); }
  void field(NodeId& member) { member = NodeId{in_.take<std::uint64_t>()}; }
  void field(std::string& text) { text = in_.take_long_view(); }
  void field(std::pair<std::string, std::string>& named) { (*this)(named.first, named.second); }
  void field(Check& check) {
    std::string bytes;
    field(bytes);
    Reading inner(bytes);
    visit_check(inner, check);
    is_sound_ = is_sound_ && inner.is_sound();
  }
  template <typename Item>
  void field(std::vector<Item>& items) {
    const auto count = in_.take<std::uint32_t>();
    for (std::uint32_t i = 0; i < count && is_sound(); ++i) field(items.emplace_back());
  }

  FieldReader in_;
  std::optional<FieldReader> additions_;
  bool is_sound_ = true;
};

std::string with_version(Writing fields) {
  return std::string(1, static_cast<char>(service_version)) + fields.take();
}

// Returns what stands behind the version, or nothing if the version is unknown.
std::string_view without_version(std::string_view bytes) {
  const bool is_known = !bytes.empty() && static_cast<std::uint8_t>(bytes.front()) == service_version;
  return is_known ? bytes.substr(1) : std::string_view();
}

}  // namespace

bool is_news(const Finding& before, const Finding& now) {
  if (before.health != now.health) return true;
  const bool is_recent = now.time_ms >= before.time_ms && now.time_ms - before.time_ms < outputs_apart_ms;
  return before.output != now.output && !is_recent;
}

std::string encoded(const Service& service) {
  Writing fields;
  visit_service(fields, service);
  return with_version(std::move(fields));
}

std::string encoded(const Finding& finding) {
  Writing fields;
  visit_finding(fields, finding);
  return with_version(std::move(fields));
}

std::optional<Service> read_service(std::string_view bytes) {
  Reading fields(without_version(bytes));
  Service service;
  visit_service(fields, service);
  return fields.is_sound() ? std::optional(std::move(service)) : std::nullopt;
}

std::optional<Finding> read_finding(std::string_view bytes) {
  Reading fields(without_version(bytes));
  Finding finding;
  visit_finding(fields, finding);
  return fields.is_sound() ? std::optional(std::move(finding)) : std::nullopt;
}

}  // namespace bellwether::catalog
