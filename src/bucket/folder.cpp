#include "bucket/folder.hpp"

namespace bellwether::bucket {

std::string Folder::cluster() const {
  const std::string path = path_.substr(0, path_.size() - 1);
  return path.substr(path.rfind('/') + 1);
}

Result<void> Folder::check_mark(const std::string& found) const {
  const auto ours = check_marks({{found, {}}}, cipher_.mark());
  if (ours) return {};
  return failure(other_key, ours.error().what + ", or choose a new prefix for a new key");
}

Result<Listing> Folder::list(ObjectStore& store) const {
  auto folders = list_folders(store, path_);
  if (!folders) return std::unexpected(folders.error());
  ObjectsByMark& objects = (*folders)[path_];
  for (const auto& [found, listed] : objects) {
    if (const auto ours = check_mark(found); !ours) return std::unexpected(ours.error());
  }
  return Listing(std::move(objects[cipher_.mark()]));
}

Bytes Folder::encrypt(const ObjectName& name, std::string body) const {
  return cipher_.encrypt(label_of(name), std::move(body));
}

Result<ObjectBody> Folder::get(ObjectStore& store, const ObjectName& name) const {
  auto object = store.get(key_of(name));
  if (!object && object.error().code == missing)
    return failure(missing, "the object " + key_of(name) + " is missing");
  if (!object && object.error().code == in_archive)
    return failure(in_archive, "the object " + key_of(name) + " is archived: " + object.error().what);
  if (!object) return std::unexpected(object.error());
  const auto plain = cipher_.decrypt(label_of(name), *std::move(object));
  Result<ObjectBody> body = plain ? decode_body(name.id, *plain) : failure(damaged, "it cannot be decrypted");
  if (body || body.error().code != damaged) return body;
  return failure(damaged, "the object " + key_of(name) + " is damaged: " + body.error().what);
}

std::string Folder::describe_loss(const ObjectName& name, std::error_code code) const {
  if (code == in_archive) return key_of(name) + " is in an archive storage class";
  return key_of(name) + (code == missing ? " is missing" : " is damaged");
}

Result<std::map<std::string, ObjectsByMark>> list_folders(ObjectStore& store, const std::string& prefix) {
  std::map<std::string, ObjectsByMark> folders;
  const auto visit = [&](const ListedKey& listed) {
    if (const auto key = parse_key(listed.key))
      folders[key->folder][key->mark].push_back({key->name, listed.bytes, listed.is_archived});
  };
  return store.list(prefix, visit).transform([&] { return std::move(folders); });
}

Result<void> check_marks(const ObjectsByMark& objects, const std::string& own_mark) {
  for (const auto& [mark, listed] : objects) {
    if (mark == own_mark) continue;
    if (mark == "none")
      return failure(
          other_key,
          "the backup in the bucket is not encrypted; if that is intended, give --bucket-key none");
    return failure(other_key, "the backup in the bucket needs the key with the mark " + mark +
                                  (own_mark == "none" ? "" : ", not " + own_mark) +
                                  "; give its file as --bucket-key");
  }
  return {};
}

}  // namespace bellwether::bucket
