#include "node/joining/verdicts.hpp"

#include <fstream>

#include "storage/directory/verdict_files.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::node {
namespace {

bool begins_with_owner(std::istream& file, const std::string& cluster, NodeId id) {
  std::string written_cluster;
  std::uint64_t written_id = 0;
  return file >> written_cluster >> written_id && written_cluster == cluster && NodeId{written_id} == id;
}

Result<void> remove_verdict(const std::filesystem::path& file) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return {};
  storage::PosixFolder folder(file.parent_path());
  return folder.remove(file.filename()).and_then([&] { return folder.sync(); });
}

}  // namespace

Verdicts verdicts_after(Verdicts verdicts, start_table::Verdict verdict, const Successor& cause,
                        const std::vector<std::string>& clusterip) {
  using enum start_table::Verdict;
  if (verdict == serves) return {};
  if (verdict == serves_alone) return {.served_with = clusterip};
  if (verdict != none) verdicts.refusal = {verdict == stopped_by_successor, cause};
  return verdicts;
}

Verdicts read_verdicts(const std::filesystem::path& directory, const std::string& cluster, NodeId id) {
  Verdicts verdicts;
  std::ifstream refused(directory / storage::verdict_files::refused);
  std::string kind;
  Successor cause;
  std::uint64_t member = 0;
  if (begins_with_owner(refused, cluster, id) &&
      refused >> kind >> cause.cluster >> member >> cause.member.address) {
    cause.member.id = NodeId{member};
    verdicts.refusal = {kind == "successor", cause};
  }
  std::ifstream served(directory / storage::verdict_files::served);
  if (!begins_with_owner(served, cluster, id)) return verdicts;
  for (std::string address; served >> address;) verdicts.served_with.push_back(address);
  return verdicts;
}

Result<void> write_verdicts(const std::filesystem::path& directory, const std::string& cluster, NodeId id,
                            const Verdicts& verdicts) {
  const Verdicts stored = read_verdicts(directory, cluster, id);
  const auto write = [&](const char* name, const std::string& lines, bool is_stored) -> Result<void> {
    if (lines.empty()) return remove_verdict(directory / name);
    if (is_stored) return {};
    storage::PosixFolder folder(directory);
    return storage::replace_text(folder, name, cluster + " " + std::to_string(number(id)) + "\n" + lines);
  };
  std::string refused;
  if (verdicts.refusal) {
    const auto& [other, member] = verdicts.refusal->cause;
    refused = (verdicts.refusal->is_by_successor ? "successor " : "foreign ") + other + " " +
              std::to_string(number(member.id)) + " " + member.address + "\n";
  }
  std::string served;
  for (const std::string& address : verdicts.served_with) served += address + "\n";
  return write(storage::verdict_files::refused, refused, stored.refusal == verdicts.refusal).and_then([&] {
    return write(storage::verdict_files::served, served, stored.served_with == verdicts.served_with);
  });
}

}  // namespace bellwether::node
