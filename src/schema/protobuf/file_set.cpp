#include "schema/protobuf/file_set.hpp"

#include <algorithm>
#include <exception>
#include <set>
#include <string>
#include <utility>

#include "schema/protobuf/built_in.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/raw_options.hpp"

namespace bellwether::schema::protobuf {
namespace {

struct FirstBuildError final : pb::DescriptorPool::ErrorCollector {
#if BELLWETHER_PROTOBUF_HAS_ABSEIL
  void RecordError(absl::string_view file, absl::string_view element, const pb::Message*, ErrorLocation,
                   absl::string_view message) override {
#else
  void AddError(const std::string& file, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
#endif
    if (!text.empty()) return;
    if (element != file) text = excerpt({element.data(), element.size()}) + ": ";
    text += excerpt({message.data(), message.size()});
  }

  std::string text;
};

class FileSet {
 public:
  FileSet(std::span<const Import> imports, SchemaTotals totals) : imports_(imports), totals_(totals) {}

  Result<BuiltFile> build_root(pb::FileDescriptorProto& file) {
    file.set_name("default");
    while (find_import(file.name())) file.mutable_name()->push_back('_');
    if (auto built = build(file, ""); !built) return tl::unexpected(built.error());
    const pb::FileDescriptor* root = pool_->FindFileByName(file.name());
    return BuiltFile{std::move(pool_), root};
  }

 private:
  const Import* find_import(const std::string& path) const {
    const auto found = std::find_if(imports_.begin(), imports_.end(),
                                    [&path](const Import& import) { return import.name == path; });
    return found == imports_.end() ? nullptr : &*found;
  }

  // Each error begins with the `place`. The recursion is bounded by the number of references.
  Result<void> build(const pb::FileDescriptorProto& file, const std::string& place) {
    for (const std::string& path : file.dependency()) {
      if (pool_->FindFileByName(path)) continue;
      if (!begun_.insert(path).second) return invalid(place + "\"" + excerpt(path) + "\" imports itself");
      if (auto built = build_import(path, place); !built) return built;
    }
    try {
      FirstBuildError error;
      if (!pool_->BuildFileCollectingErrors(file, &error)) return invalid(place + error.text);
      return {};
    } catch (const std::exception& error) {
      // A failed check within the library throws. The destructor of the half-built pool would fail another
      // check, and abort.
      [[maybe_unused]] const pb::DescriptorPool* abandoned = pool_.release();
      return invalid(place + "libprotobuf cannot build the file: " + excerpt(error.what()));
    }
  }

  Result<void> build_import(const std::string& path, const std::string& importer_place) {
    const std::string place = "in the import \"" + excerpt(path) + "\": ";
    pb::FileDescriptorProto file;
    if (const Import* import = find_import(path)) {
      auto read = read_file(import->text, totals_);
      if (!read) return invalid(place + read.error().what);
      file = std::move(read->proto);
    } else if (auto built_in = built_in_file(path)) {
      file = std::move(*built_in);
    } else {
      return invalid(importer_place + "the import \"" + excerpt(path) +
                     "\" is not built in; add a reference with this name");
    }
    file.set_name(path);
    // The options of an import affect neither the importer nor its values.
    detach_options(file);
    return build(file, place);
  }

  std::span<const Import> imports_;
  SchemaTotals totals_;
  std::set<std::string> begun_;
  std::unique_ptr<pb::DescriptorPool> pool_ = std::make_unique<pb::DescriptorPool>();
};

}  // namespace

Result<BuiltFile> build_with_imports(pb::FileDescriptorProto& file, std::span<const Import> imports,
                                     SchemaTotals totals) {
  return FileSet(imports, totals).build_root(file);
}

}  // namespace bellwether::schema::protobuf
