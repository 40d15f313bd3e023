#include "schema/protobuf/file_set.hpp"

#include <algorithm>
#include <exception>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "schema/limits.hpp"
#include "schema/protobuf/built_in.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/raw_options.hpp"
#include "schema/protobuf/repairs.hpp"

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

// The library keeps several names and two entries of hash tables for each declaration.
std::size_t estimate_pool_bytes(const SchemaTotals& totals) {
  constexpr std::size_t bytes_per_declaration = 400;
  return bytes_per_declaration * totals.declarations + 4 * totals.name_bytes;
}

void collect_files(const pb::FileDescriptor& file, std::set<std::string_view>& names) {
  if (!names.insert(file.name()).second) return;
  for (int index = 0; index < file.dependency_count(); ++index) collect_files(*file.dependency(index), names);
}

class FileSet {
 public:
  FileSet(const Source& source, const SchemaTotals& totals, Digest& lost)
      : source_(source), totals_(totals), root_bytes_(estimate_pool_bytes(totals)), lost_(lost) {}

  // The largest imports are the lowest layers, so that files with different small imports share them too.
  Result<void> share_imports(SharedImports& shared) {
    std::vector<const Import*> large;
    for (const Import& import : source_.imports) {
      if (import.text.size() >= shared_import_bytes_min) large.push_back(&import);
    }
    std::ranges::stable_sort(large, std::greater(), [](const Import* import) { return import->text.size(); });
    for (const Import* import : large) {
      if (shared_paths_.size() == import_layers_max) break;
      if (below_ && below_->pool->FindFileByName(import->name)) continue;
      shared_paths_.push_back(import->name);
      if (auto added = add_layer(shared, import->name); !added) return added;
    }
    return {};
  }

  bool has_layers() const { return !shared_paths_.empty(); }

  Result<BuiltFile> build_root(pb::FileDescriptorProto& file) {
    file.set_name("default");
    while (find_import(file.name())) file.mutable_name()->push_back('_');
    begin_layer();
    layer_->memory_bytes += root_bytes_;
    if (auto built = build(file, "", true); !built) return std::unexpected(built.error());
    const pb::FileDescriptor* root = layer_->pool->FindFileByName(file.name());
    std::set<std::string_view> imported;
    collect_files(*root, imported);
    // The extensions of a reference that is not imported would change the meaning of the file's options.
    for (const std::string_view path : shared_paths_) {
      if (!imported.contains(path)) return invalid("a shared file is not imported");
    }
    layer_->files = {};
    return BuiltFile{std::move(layer_), root, lost_};
  }

 private:
  const Import* find_import(const std::string& path) const {
    const auto found = std::ranges::find(source_.imports, path, &Import::name);
    return found == source_.imports.end() ? nullptr : &*found;
  }

  bool can_use(const FileLayer& layer, const std::string& path) const {
    const auto is_unchanged = [this](const Import& file) {
      const Import* import = find_import(file.name);
      return import && *import == file;
    };
    return layer.files.back().name == path && std::ranges::all_of(layer.files, is_unchanged) &&
           std::ranges::none_of(layer.unreferenced,
                                [this](const std::string& name) { return find_import(name); });
  }

  Result<void> add_layer(SharedImports& shared, const std::string& path) {
    const auto fits = [&](const FileLayer& layer) { return can_use(layer, path); };
    if (auto known = shared.find<FileLayer>(below_.get(), fits)) {
      below_ = std::move(known);
      totals_ += below_->totals;
      if (const auto excess = totals_.excess()) return invalid(*excess);
      return {};
    }
    begin_layer();
    begun_.insert(path);
    if (auto built = build_import(path); !built) return built;
    shared.add(layer_);
    below_ = std::move(layer_);
    return {};
  }

  void begin_layer() {
    constexpr std::size_t empty_pool_bytes = 4096;
    layer_ = std::make_shared<FileLayer>();
    layer_->below = below_;
    layer_->pool = below_ ? std::make_unique<pb::DescriptorPool>(below_->pool.get())
                          : std::make_unique<pb::DescriptorPool>();
    layer_->memory_bytes = empty_pool_bytes;
  }

  // Each error begins with the `place`. The recursion is bounded by the number of references.
  Result<void> build(pb::FileDescriptorProto& file, const std::string& place, bool is_root) {
    const bool is_lenient = !is_root || source_.is_lenient;
    for (const std::string& path : file.dependency()) {
      if (!layer_->pool->FindFileByName(path)) {
        if (!begun_.insert(path).second) return invalid(place + "\"" + excerpt(path) + "\" imports itself");
        if (auto built = build_import(path); !built) return built;
      }
      if (!is_lenient && layer_->pool->FindFileByName(path)->package() == disguise_mark)
        return invalid("the import \"" + excerpt(path) +
                       "\" is not built in; add a reference with this name");
    }
    // A file that the library accepts is built as it is.
    Result<void> built = add_to_pool(file);
    if (!built && layer_->pool) {
      evade_needless_checks(file, *layer_->pool);
      built = add_to_pool(file);
    }
    if (!built && layer_->pool && is_lenient) {
      const Digest lost = repair_violations(file);
      if (is_root) lost_ += lost;
      built = add_to_pool(file);
    }
    if (!built) return invalid(place + built.error().what);
    if (has_layers() && has_conflict_between_layers(file)) return invalid("a shared file has a conflict");
    return {};
  }

  Result<void> add_to_pool(const pb::FileDescriptorProto& file) {
    try {
      FirstBuildError error;
      if (!layer_->pool->BuildFileCollectingErrors(file, &error)) return invalid(error.text);
      return {};
    } catch (const std::exception& error) {
      // A failed check within the library throws. The destructor of the half-built pool would fail another
      // check, and abort.
      [[maybe_unused]] const pb::DescriptorPool* abandoned = layer_->pool.release();
      return invalid("libprotobuf cannot build the file: " + excerpt(error.what()));
    }
  }

  // The library notices a name that is defined twice only within one pool. Of two extensions with one number it keeps the
  // first, and the layers change the order of the files.
  bool has_conflict_between_layers(pb::FileDescriptorProto& file) const {
    const auto is_unique = [this]<typename Element>(const Element& element, const std::string& scope) {
      if constexpr (std::is_same_v<Element, pb::FieldDescriptorProto>) {
        if (!element.has_extendee()) return true;
        const auto* extension = layer_->pool->FindExtensionByName(qualified(scope, element.name()));
        const pb::Descriptor* type = extension->containing_type();
        if (layer_->pool->FindExtensionByNumber(type, element.number()) != extension) return false;
        if (below_ && below_->pool->FindExtensionByNumber(type, element.number())) return false;
      }
      if constexpr (requires { element.name(); } && !std::is_same_v<Element, pb::FileDescriptorProto>) {
        return !below_ || !below_->pool->FindFileContainingSymbol(qualified(scope, element.name()));
      }
      return true;
    };
    return !for_each_element(file, is_unique);
  }

  Result<void> build_import(const std::string& path) {
    const std::string place = "in the import \"" + excerpt(path) + "\": ";
    const Import* import = find_import(path);
    pb::FileDescriptorProto file;
    SchemaTotals own;
    if (import) {
      const SchemaTotals before = totals_;
      auto read = read_file(import->text, totals_);
      if (!read) return invalid(place + read.error().what);
      file = std::move(read->proto);
      own = totals_ - before;
      layer_->totals += own;
    } else {
      file = built_in_file(path).value_or(missing_file());
      layer_->unreferenced.push_back(path);
      if (auto counted = check_descriptor_limits(file, own); !counted) return counted;
      if (layer_->unreferenced.size() > unreferenced_files_max)
        return invalid("the import \"" + excerpt(path) +
                       "\" is not built in; add a reference with this name");
    }
    file.set_name(path);
    // The options of an import affect neither the importer nor its values.
    detach_options(file);
    if (auto built = build(file, place, false); !built) return built;
    // Only a default can be much longer than a name, and the text holds it.
    layer_->memory_bytes += estimate_pool_bytes(own) + (import ? import->text.size() : path.size());
    if (import) layer_->files.push_back(*import);
    return {};
  }

  // Confluent's registry accepts an import without a reference if only options need it. The package marks its empty stand-in.
  static pb::FileDescriptorProto missing_file() {
    pb::FileDescriptorProto file;
    file.set_package(std::string(disguise_mark));
    return file;
  }

  static constexpr std::size_t unreferenced_files_max = 2 * limits::schemas_max;

  const Source& source_;
  SchemaTotals totals_;
  const std::size_t root_bytes_;
  Digest& lost_;
  std::set<std::string> begun_;
  // Each finished layer has an element, which is its large file.
  std::vector<std::string_view> shared_paths_;
  std::shared_ptr<const FileLayer> below_;
  std::shared_ptr<FileLayer> layer_;
};

}  // namespace

Result<BuiltFile> build_with_imports(pb::FileDescriptorProto& file, const Source& source,
                                     const SchemaTotals& totals) {
  Digest lost = 0;
  if (source.shared) {
    FileSet layered(source, totals, lost);
    auto built = layered.share_imports(*source.shared).and_then([&] { return layered.build_root(file); });
    if (built || !layered.has_layers()) return built;
  }
  // No verdict may depend on the layers, so a single pool decides whenever they have not worked.
  return FileSet(source, totals, lost).build_root(file);
}

}  // namespace bellwether::schema::protobuf
