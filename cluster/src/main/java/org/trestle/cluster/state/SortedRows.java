package org.trestle.cluster.state;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;

/**
 * The rows of a table, ordered by key, as an immutable AVL tree. A write creates a new tree that shares all but one
 * path with the old one, so readers get a consistent snapshot at no cost to the writer.
 */
final class SortedRows implements Iterable<Row> {
    static final SortedRows EMPTY = new SortedRows(null);

    private record Branch(
            @Nullable Branch left, Row row, @Nullable Branch right, int height, int size) {
        static Branch of(@Nullable Branch left, Row row, @Nullable Branch right) {
            return new Branch(
                    left, row, right, Math.max(heightOf(left), heightOf(right)) + 1, sizeOf(left) + 1 + sizeOf(right));
        }
    }

    private final @Nullable Branch root;

    private SortedRows(@Nullable Branch root) {
        this.root = root;
    }

    /** Builds a tree from rows that are sorted by key and have distinct keys. */
    static SortedRows of(List<Row> rows) {
        return new SortedRows(build(rows, 0, rows.size()));
    }

    private static @Nullable Branch build(List<Row> rows, int from, int to) {
        if (from == to) {
            return null;
        }
        int middle = (from + to) >>> 1;
        return Branch.of(build(rows, from, middle), rows.get(middle), build(rows, middle + 1, to));
    }

    int size() {
        return sizeOf(root);
    }

    @Nullable
    Row get(String key) {
        Branch at = root;
        while (at != null) {
            int order = key.compareTo(at.row.key());
            if (order == 0) {
                return at.row;
            }
            at = order < 0 ? at.left : at.right;
        }
        return null;
    }

    SortedRows with(Row row) {
        return new SortedRows(put(root, row));
    }

    SortedRows without(String key) {
        return get(key) == null ? this : new SortedRows(remove(root, key));
    }

    void each(Consumer<Row> visitor) {
        visit(root, visitor);
    }

    /** Iterates in key order without copying. */
    @Override
    public Iterator<Row> iterator() {
        return iterator(0);
    }

    /** Iterates in key order without the first {@code offset} rows, which it skips in logarithmic time. */
    Iterator<Row> iterator(int offset) {
        Deque<Branch> path = new ArrayDeque<>();
        int skip = offset;
        for (Branch at = root; at != null; ) {
            if (skip <= sizeOf(at.left)) {
                path.push(at);
                at = at.left;
            } else {
                skip -= sizeOf(at.left) + 1;
                at = at.right;
            }
        }
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !path.isEmpty();
            }

            @Override
            public Row next() {
                Branch at = path.pop();
                descend(path, at.right);
                return at.row;
            }
        };
    }

    private static void descend(Deque<Branch> path, @Nullable Branch from) {
        for (Branch at = from; at != null; at = at.left) {
            path.push(at);
        }
    }

    List<Row> list() {
        List<Row> rows = new ArrayList<>(size());
        each(rows::add);
        return rows;
    }

    /** Returns the rows whose key starts with {@code prefix}. */
    List<Row> list(String prefix) {
        List<Row> rows = new ArrayList<>();
        visit(root, prefix, rows);
        return rows;
    }

    private static void visit(@Nullable Branch at, String prefix, List<Row> found) {
        if (at == null) {
            return;
        }
        String key = at.row.key();
        boolean begins = key.startsWith(prefix);
        if (begins || key.compareTo(prefix) > 0) {
            visit(at.left, prefix, found);
        }
        if (begins) {
            found.add(at.row);
        }
        if (begins || key.compareTo(prefix) < 0) {
            visit(at.right, prefix, found);
        }
    }

    private static void visit(@Nullable Branch at, Consumer<Row> visitor) {
        if (at != null) {
            visit(at.left, visitor);
            visitor.accept(at.row);
            visit(at.right, visitor);
        }
    }

    private static int sizeOf(@Nullable Branch branch) {
        return branch == null ? 0 : branch.size;
    }

    private static int heightOf(@Nullable Branch branch) {
        return branch == null ? 0 : branch.height;
    }

    private static Branch put(@Nullable Branch at, Row row) {
        if (at == null) {
            return Branch.of(null, row, null);
        }
        int order = row.key().compareTo(at.row.key());
        if (order == 0) {
            return new Branch(at.left, row, at.right, at.height, at.size);
        }
        return order < 0 ? balance(put(at.left, row), at.row, at.right) : balance(at.left, at.row, put(at.right, row));
    }

    private static @Nullable Branch remove(@Nullable Branch at, String key) {
        if (at == null) {
            return null;
        }
        int order = key.compareTo(at.row.key());
        if (order < 0) {
            return balance(remove(at.left, key), at.row, at.right);
        }
        if (order > 0) {
            return balance(at.left, at.row, remove(at.right, key));
        }
        if (at.left == null) {
            return at.right;
        }
        if (at.right == null) {
            return at.left;
        }
        Branch next = at.right;
        while (next.left != null) {
            next = next.left;
        }
        return balance(at.left, next.row, remove(at.right, next.row.key()));
    }

    /** Joins two trees whose heights differ by at most two. */
    private static Branch balance(@Nullable Branch left, Row row, @Nullable Branch right) {
        if (left != null && left.height > heightOf(right) + 1) {
            Branch inner = left.right;
            if (inner != null && inner.height > heightOf(left.left)) {
                return Branch.of(
                        Branch.of(left.left, left.row, inner.left), inner.row, Branch.of(inner.right, row, right));
            }
            return Branch.of(left.left, left.row, Branch.of(inner, row, right));
        }
        if (right != null && right.height > heightOf(left) + 1) {
            Branch inner = right.left;
            if (inner != null && inner.height > heightOf(right.right)) {
                return Branch.of(
                        Branch.of(left, row, inner.left), inner.row, Branch.of(inner.right, right.row, right.right));
            }
            return Branch.of(Branch.of(left, row, inner), right.row, right.right);
        }
        return Branch.of(left, row, right);
    }
}
