#include "schema/avro/resolution.hpp"

#include <map>
#include <utility>

#include "schema/limits.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::avro {
namespace {

bool is_promotion(Kind reader, Kind writer) {
  const auto is_text = [](Kind kind) { return kind == Kind::bytes || kind == Kind::string; };
  // The numeric kinds are declared in the order int, long, float, double.
  return (writer >= Kind::int32 && writer < reader && reader <= Kind::float64) ||
         (is_text(reader) && is_text(writer));
}

// Returns whether the types match without a look at their contents. Neither is a union.
bool matches(const Type& reader, const Type& writer) {
  if (reader.kind != writer.kind) return is_promotion(reader.kind, writer.kind);
  return reader.name.simple == writer.name.simple || reader.aliases.contains(writer.name);
}

class Resolution {
 public:
  Result<std::vector<std::string>> run(const Type& reader, const Type& writer) {
    can_read(reader, writer);
    if (const auto excess = budget_.excess(); excess && problems_.empty()) {
      return failure(std::errc::invalid_argument, "the comparison of the schemas " + *excess);
    }
    return std::move(problems_);
  }

 private:
  using Pair = std::pair<const Type*, const Type*>;
  // A union's branches are found by their names and aliases. Those without a name share the empty one.
  using Branches = std::multimap<Name, const Type*>;

  // A pair is `assumed` once the walk has met it again while it was `open`.
  enum class State : std::uint8_t { unknown, open, assumed, compatible, incompatible, reported };

  // While a union's branches are tried, a failure is not reported, and the first one ends the trial.
  bool is_trying() const { return trials_ > 0; }
  bool is_finished() const {
    return budget_.is_exhausted() || problems_.size() >= limits::incompatibilities_max;
  }
  bool stops_after(bool is_compatible) const { return is_finished() || (!is_compatible && is_trying()); }

  // Always returns false. The text is only built if it is needed.
  template <typename Cause>
  bool report(const Cause& cause) {
    if (!is_trying() && !is_finished()) problems_.push_back(path_.describe(cause()));
    return false;
  }

  bool can_read(const Type& reader, const Type& writer) {
    if (!budget_.spend()) return false;
    if (writer.kind == Kind::union_of) return can_read_all_branches(reader, writer);
    if (reader.kind == Kind::union_of) return has_branch_for(reader, writer);
    if (!matches(reader, writer)) {
      return report([&] {
        return "the reader's " + describe(reader) + " cannot read the writer's " + describe(writer) +
               (reader.kind == writer.kind
                    ? "; keep the name, or give the reader the alias " + in_quotes(writer.name.full())
                    : "; keep the type, or give the reader a union of both");
      });
    }
    if (is_primitive(reader.kind)) return true;
    const WalkBudget::Level level(budget_);
    if (is_named(reader.kind)) return can_read_named(reader, writer);
    return can_read(*reader.children.front(), *writer.children.front());
  }

  bool can_read_all_branches(const Type& reader, const Type& writer) {
    bool is_compatible = true;
    for (const Type* branch : writer.children) {
      is_compatible = can_read(reader, *branch) && is_compatible;
      if (stops_after(is_compatible)) return false;
    }
    return is_compatible;
  }

  bool has_branch_for(const Type& reader, const Type& writer) {
    const Type* closest = nullptr;
    const auto reads = [&](const Type* branch) {
      if (!budget_.spend() || !matches(*branch, writer)) return false;
      if (!closest) closest = branch;
      ++trials_;
      const bool is_compatible = can_read(*branch, writer);
      --trials_;
      return is_compatible;
    };
    // The full name is tried first, so that a union of namesakes from many namespaces takes linear time.
    const Branches& branches = branches_of(reader);
    for (auto [at, end] = branches.equal_range(writer.name); at != end && !is_finished(); ++at) {
      if (reads(at->second)) return true;
    }
    for (auto at = branches.lower_bound(Name{writer.name.simple, ""});
         at != branches.end() && at->first.simple == writer.name.simple && !is_finished(); ++at) {
      if (at->first.space != writer.name.space && reads(at->second)) return true;
    }
    // The cause within the closest branch tells the user more than the union as a whole.
    if (is_trying() || (closest && !can_read(*closest, writer))) return false;
    return report([&] {
      return "the reader's union has no branch for the writer's " + describe(writer) + "; add that branch";
    });
  }

  const Branches& branches_of(const Type& type) {
    const auto [entry, is_new] = branches_.try_emplace(&type);
    if (!is_new) return entry->second;
    for (const Type* branch : type.children) {
      // An entry costs more time and memory than a step elsewhere.
      constexpr std::size_t steps_per_alias = 8;
      if (!budget_.spend(1 + steps_per_alias * branch->aliases.size())) break;
      entry->second.emplace(branch->name, branch);
      for (const Name& alias : branch->aliases) entry->second.emplace(alias, branch);
    }
    return entry->second;
  }

  // A pair that is being compared counts as compatible, which ends recursion (SR8). If that proves wrong, the verdicts
  // that may rest on it are withdrawn, because another branch of a union could meet them again.
  bool can_read_named(const Type& reader, const Type& writer) {
    State& state = states_[Pair(&reader, &writer)];
    if (state == State::open) state = State::assumed;
    if (state == State::assumed || state == State::compatible) return true;
    if (state == State::reported || (state == State::incompatible && is_trying())) return false;

    state = State::open;
    const std::size_t earlier_verdicts = compatible_.size();
    if (reader.kind == Kind::record        ? can_read_fields(reader, writer)
        : reader.kind == Kind::enumeration ? can_read_symbols(reader, writer)
                                           : has_same_size(reader, writer)) {
      state = State::compatible;
      compatible_.push_back(&state);
      return true;
    }
    for (; state == State::assumed && compatible_.size() > earlier_verdicts; compatible_.pop_back()) {
      *compatible_.back() = State::unknown;
    }
    state = is_trying() ? State::incompatible : State::reported;
    return false;
  }

  bool can_read_fields(const Type& reader, const Type& writer) {
    bool is_compatible = true;
    for (const Field& field : reader.fields) {
      is_compatible = can_fill(field, writer) && is_compatible;
      if (stops_after(is_compatible)) return false;
    }
    return is_compatible;
  }

  bool can_fill(const Field& field, const Type& writer) {
    if (!budget_.spend(1 + field.aliases.size())) return false;
    const FieldPath::Step step(path_, field.name);
    const auto none = writer.positions.end();
    auto source = writer.positions.find(field.name);
    for (const std::string& alias : field.aliases) {
      const auto other = writer.positions.find(alias);
      if (other == none || other == source) continue;
      if (source != none) {
        return report([&] {
          return "the reader's field matches the writer's fields " + in_quotes(source->first) + " and " +
                 in_quotes(alias) + "; remove an alias";
        });
      }
      source = other;
    }
    if (source != none) return can_read(*field.type, *writer.fields[source->second].type);
    return field.default_value || report([] {
             return "the writer lacks this field, and the reader has no default for it; give the field a "
                    "default";
           });
  }

  bool can_read_symbols(const Type& reader, const Type& writer) {
    if (reader.default_symbol) return true;
    for (const std::string& symbol : writer.symbols) {
      if (!budget_.spend()) return false;
      if (reader.positions.contains(symbol)) continue;
      return report([&] {
        return "the reader's " + describe(reader) + " lacks the writer's symbol " + in_quotes(symbol) +
               "; add the symbol, or give the reader's enum a default";
      });
    }
    return true;
  }

  bool has_same_size(const Type& reader, const Type& writer) {
    return reader.size_bytes == writer.size_bytes || report([&] {
             return "the reader's " + describe(reader) + " has " + std::to_string(reader.size_bytes) +
                    " bytes, and the writer's has " + std::to_string(writer.size_bytes) + "; keep the size";
           });
  }

  WalkBudget budget_;
  FieldPath path_;
  std::size_t trials_ = 0;
  std::map<Pair, State> states_;
  // These are the compatible pairs in the order of their verdicts.
  std::vector<State*> compatible_;
  std::map<const Type*, Branches> branches_;
  std::vector<std::string> problems_;
};

}  // namespace

Result<std::vector<std::string>> resolve(const Type& reader, const Type& writer) {
  return Resolution().run(reader, writer);
}

}  // namespace bellwether::schema::avro
