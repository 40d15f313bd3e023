// state/tree.hpp: an ordered collection that is copied at no cost, because copies share their nodes. A change copies only those
// nodes on its way from the root that another tree refers to as well, and changes the others in place. That is what lets a
// checkpoint be written, and a long response be read, while other clients go on writing (docs/internals/store.md, KV8).
// Source:  S. Adams, "Efficient sets: a balancing act" (Journal of Functional Programming, 1993); the two parameters after
//          Y. Hirai, K. Yamamoto, "Balancing weight-balanced trees" (2011).
// Cost:    logarithmic for a change, a search and the summary of a range.
// Threads: one Tree belongs to one thread; trees that share nodes may be on different ones.
//
// The Order says what the tree holds:
//   Item, Key                  the items' type, and what they are ordered by. A pointer to an item, and a key that is part of
//                              one, are valid until the tree changes
//   key_of(item)
//   Summary                    what a node knows about all items below it; a default one stands for no item
//   summary_of(item), join(left, right)
//   weight_of(item)            optional: how long it takes to free the item (base/leftovers.hpp)
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/leftovers.hpp"
#include "base/shared_value.hpp"

namespace bellwether::state {

template <typename Order>
class Tree {
 public:
  using Item = typename Order::Item;
  using Key = typename Order::Key;
  using Summary = typename Order::Summary;

  // A range has the items in [first, end). A null pointer means no limit.
  struct Range {
    const Key* first = nullptr;
    const Key* end = nullptr;
  };

  std::size_t size() const { return size_of(root_); }
  Summary summary() const { return summary_of(root_); }
  Summary summary(Range range) const { return summary_in(root_, range); }

  const Item* find(const Key& key) const {
    const Node* node = root_.get();
    while (node != nullptr) {
      // The next node is fetched from memory at the same time as this node's key.
      __builtin_prefetch(node->left.get());
      __builtin_prefetch(node->right.get());
      const auto order = key <=> Order::key_of(node->item);
      if (order == 0) return &node->item;
      node = order < 0 ? node->left.get() : node->right.get();
    }
    return nullptr;
  }

  // Lays the items end to end, each as long as `length_of` its summary, and returns the item at this position. The
  // position has to be less than the length of all.
  template <typename LengthOf>
  const Item& at(std::uint64_t position, const LengthOf& length_of) const {
    for (const Node* node = root_.get();;) {
      const std::uint64_t end = length_of(node->summary) - length_of(summary_of(node->right));
      if (position >= end) {
        position -= end;
        node = node->right.get();
      } else if (position < length_of(summary_of(node->left))) {
        node = node->left.get();
      } else {
        return node->item;
      }
    }
  }

  // Inserts the item, or replaces the item that has the same key.
  void put(Item item) { put_in(root_, std::move(item)); }
  // Lets `edit` change the item in place. The item must exist, and its key must not change.
  template <typename Edit>
  void update(const Key& key, const Edit& edit) {
    update_in(root_, key, edit);
  }
  // Takes logarithmic time, because all but the first few items are freed in later steps (base/leftovers.hpp).
  void erase_range(Range range) {
    constexpr std::size_t freed_at_once = 64;
    const Leftovers::Freeing freeing(Leftovers::weight_at_once - freed_at_once);
    root_ = without(std::move(root_), range);
  }
  void erase(const Key& key) {
    if (find(key) != nullptr) erase_in(root_, key);
  }

  // Calls `visit` with the items of the range, in order, until it returns false. Skips the subtrees for whose summary `is_wanted`
  // returns false. Returns true if `visit` never returned false.
  template <typename IsWanted, typename Visit>
  bool visit(Range range, const IsWanted& is_wanted, const Visit& visit) const {
    return visit_in(root_, range, is_wanted, visit);
  }
  template <typename Visit>
  bool visit(Range range, const Visit& visit) const {
    const auto all = [](const Summary&) { return true; };
    return visit_in(root_, range, all, visit);
  }

  // Replaces each item of the range, in order, with the result of `change`. The key must not change.
  template <typename IsWanted, typename Change>
  void change(Range range, const IsWanted& is_wanted, const Change& change) {
    change_in(root_, range, is_wanted, change);
  }

  // Removes the items for which `is_gone` returns true. Searches only the subtrees for whose summary `may_be_gone` returns true.
  template <typename MayBeGone, typename IsGone>
  void prune(const MayBeGone& may_be_gone, const IsGone& is_gone) {
    root_ = pruned(std::move(root_), may_be_gone, is_gone);
  }

  // Builds a tree in linear time. The items must be sorted and have distinct keys.
  static Tree of(const std::vector<Item>& sorted) {
    Tree tree;
    tree.root_ = built(sorted, 0, sorted.size());
    return tree;
  }

 private:
  struct Node;
  // Before calling own() on a node, the caller must own all nodes on the path from the root.
  using Link = SharedValue<Node>;
  struct Node {
    explicit Node(Item only) : item(std::move(only)) { refresh(*this); }
    Node(const Node&) = default;
    Node(Node&&) noexcept = default;
    Node& operator=(const Node&) = delete;
    ~Node() {
      const Leftovers::Freeing freeing(weight_of(item));
      freeing.let_go(std::move(left));
      freeing.let_go(std::move(right));
    }
    Item item;
    Link left;
    Link right;
    std::size_t size = 1;
    Summary summary{};
  };
  using Side = Link Node::*;

  // One side of a node has at most `delta` times the items of the other one; `ratio` chooses the rotation.
  static constexpr std::size_t delta = 3;
  static constexpr std::size_t ratio = 2;

  // The item of a node that was moved from is null.
  static std::size_t weight_of([[maybe_unused]] const Item& item) {
    if constexpr (requires { Order::weight_of(item); }) return item ? Order::weight_of(item) : 0;
    return 1;
  }
  static std::size_t size_of(const Link& node) { return node ? node->size : 0; }
  static Summary summary_of(const Link& node) { return node ? node->summary : Summary{}; }

  // Every change of the node's item or subtrees must be followed by this call.
  static void refresh(Node& node) {
    node.size = 1 + size_of(node.left) + size_of(node.right);
    node.summary = Order::summary_of(node.item);
    if (node.left) node.summary = Order::join(node.left->summary, node.summary);
    if (node.right) node.summary = Order::join(node.summary, node.right->summary);
  }

  // Refreshes the node. One of its sides may have one item too many, or too few.
  static void balance(Link& top) {
    Node& node = top.own();
    const std::size_t on_left = size_of(node.left);
    const std::size_t on_right = size_of(node.right);
    if (on_left + on_right > 1) {
      if (on_right > delta * on_left) return rotate(top, &Node::right, &Node::left);
      if (on_left > delta * on_right) return rotate(top, &Node::left, &Node::right);
    }
    refresh(node);
  }

  static void rotate(Link& top, Side heavy, Side light) {
    Link& child = top.own().*heavy;
    if (size_of((*child).*light) >= ratio * size_of((*child).*heavy)) lift(child, light, heavy);
    lift(top, heavy, light);
  }

  // The child on that side takes its parent's place, and has the parent on the other side.
  static void lift(Link& top, Side from, Side other) {
    Node& parent = top.own();
    Link child = std::move(parent.*from);
    Node& risen = child.own();
    parent.*from = std::move(risen.*other);
    refresh(parent);
    risen.*other = std::move(top);
    refresh(risen);
    top = std::move(child);
  }

  // Puts the one node `middle` between the sides, which may be of any size.
  static Link linked(Link left, Link middle, Link right) {
    if (size_of(right) > 1 && size_of(right) > delta * size_of(left)) {
      Node& top = right.own();
      top.left = linked(std::move(left), std::move(middle), std::move(top.left));
      balance(right);
      return right;
    }
    if (size_of(left) > 1 && size_of(left) > delta * size_of(right)) {
      Node& top = left.own();
      top.right = linked(std::move(top.right), std::move(middle), std::move(right));
      balance(left);
      return left;
    }
    Node& top = middle.own();
    top.left = std::move(left);
    top.right = std::move(right);
    refresh(top);
    return middle;
  }

  static Link merged(Link left, Link right) {
    if (!left) return right;
    if (!right) return left;
    Link least = take_least(right);
    return linked(std::move(left), std::move(least), std::move(right));
  }

  static Link take_least(Link& from) {
    Node& node = from.own();
    if (node.left) {
      Link least = take_least(node.left);
      balance(from);
      return least;
    }
    Link least = std::move(from);
    from = std::move(node.right);
    return least;
  }

  static void put_in(Link& place, Item&& item) {
    if (!place) {
      place = Link(Node(std::move(item)));
      return;
    }
    Node& node = place.own();
    const auto order = Order::key_of(item) <=> Order::key_of(node.item);
    if (order < 0) {
      put_in(node.left, std::move(item));
    } else if (order > 0) {
      put_in(node.right, std::move(item));
    } else {
      node.item = std::move(item);
    }
    balance(place);
  }

  template <typename Edit>
  static void update_in(Link& place, const Key& key, const Edit& edit) {
    Node& node = place.own();
    const auto order = key <=> Order::key_of(node.item);
    if (order == 0) {
      edit(node.item);
    } else {
      update_in(order < 0 ? node.left : node.right, key, edit);
    }
    refresh(node);
  }

  // The key must exist.
  static void erase_in(Link& place, const Key& key) {
    Node& node = place.own();
    const auto order = key <=> Order::key_of(node.item);
    if (order == 0) {
      place = merged(std::move(node.left), std::move(node.right));
      return;
    }
    erase_in(order < 0 ? node.left : node.right, key);
    balance(place);
  }

  // If a node is in the range, its left subtree needs no check of the range's end, and its right subtree none of the start.
  static bool is_before(const Node& node, Range range) {
    return range.first != nullptr && Order::key_of(node.item) < *range.first;
  }
  static bool is_behind(const Node& node, Range range) {
    return range.end != nullptr && !(Order::key_of(node.item) < *range.end);
  }

  static Summary summary_in(const Link& node, Range range) {
    if (!node) return {};
    if (range.first == nullptr && range.end == nullptr) return node->summary;
    if (is_before(*node, range)) return summary_in(node->right, range);
    if (is_behind(*node, range)) return summary_in(node->left, range);
    return Order::join(
        Order::join(summary_in(node->left, {range.first, nullptr}), Order::summary_of(node->item)),
        summary_in(node->right, {nullptr, range.end}));
  }

  template <typename IsWanted, typename Visit>
  static bool visit_in(const Link& node, Range range, const IsWanted& is_wanted, const Visit& visit) {
    if (!node || !is_wanted(node->summary)) return true;
    if (is_before(*node, range)) return visit_in(node->right, range, is_wanted, visit);
    if (is_behind(*node, range)) return visit_in(node->left, range, is_wanted, visit);
    return visit_in(node->left, {range.first, nullptr}, is_wanted, visit) && visit(node->item) &&
           visit_in(node->right, {nullptr, range.end}, is_wanted, visit);
  }

  template <typename IsWanted, typename Change>
  static void change_in(Link& place, Range range, const IsWanted& is_wanted, const Change& change) {
    if (!place || !is_wanted(place->summary)) return;
    Node& node = place.own();
    if (is_before(node, range)) {
      change_in(node.right, range, is_wanted, change);
    } else if (is_behind(node, range)) {
      change_in(node.left, range, is_wanted, change);
    } else {
      change_in(node.left, {range.first, nullptr}, is_wanted, change);
      node.item = change(node.item);
      change_in(node.right, {nullptr, range.end}, is_wanted, change);
    }
    refresh(node);
  }

  template <typename MayBeGone, typename IsGone>
  static Link pruned(Link place, const MayBeGone& may_be_gone, const IsGone& is_gone) {
    if (!place || !may_be_gone(place->summary)) return place;
    Node& node = place.own();
    Link left = pruned(std::move(node.left), may_be_gone, is_gone);
    Link right = pruned(std::move(node.right), may_be_gone, is_gone);
    if (is_gone(node.item)) return merged(std::move(left), std::move(right));
    return linked(std::move(left), std::move(place), std::move(right));
  }

  static Link without(Link place, Range range) {
    if (!place || (range.first == nullptr && range.end == nullptr)) return {};
    Node& node = place.own();
    Link left = std::move(node.left);
    Link right = std::move(node.right);
    if (is_before(node, range))
      return linked(std::move(left), std::move(place), without(std::move(right), range));
    if (is_behind(node, range))
      return linked(without(std::move(left), range), std::move(place), std::move(right));
    return merged(without(std::move(left), {range.first, nullptr}),
                  without(std::move(right), {nullptr, range.end}));
  }

  static Link built(const std::vector<Item>& sorted, std::size_t begin, std::size_t end) {
    if (begin == end) return {};
    const std::size_t middle = begin + (end - begin) / 2;
    Link top{Node(sorted[middle])};
    Node& node = top.own();
    node.left = built(sorted, begin, middle);
    node.right = built(sorted, middle + 1, end);
    refresh(node);
    return top;
  }

  Link root_;
};

}  // namespace bellwether::state
