package org.trestle.protocol.xml;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Records the start tags of the children of a first-level element, so that inherited prefixes can be redeclared in
 * them.
 */
final class ChildTagIndex {
    private static final int MAX_RETAINED_POSITIONS = 64;

    private int[] positions = new int[8];
    private int size;

    void clear() {
        size = 0;
        if (positions.length > MAX_RETAINED_POSITIONS) {
            positions = new int[8];
        }
    }

    /** Records where a child's start tag begins and ends, relative to the start of the first-level element. */
    void add(int from, int to) {
        if (2 * size == positions.length) {
            positions = Arrays.copyOf(positions, 2 * positions.length);
        }
        positions[2 * size] = from;
        positions[2 * size + 1] = to;
        size++;
    }

    /**
     * Returns the element's content with the inherited namespace declarations in {@code needed} inserted into the start
     * tag of each child, except where the child declares that prefix itself. The size of the result is limited, because
     * repeating a long namespace in many tags would turn a small input into a large one.
     */
    byte[] redeclare(
            byte[] in,
            int base,
            int contentFrom,
            int contentTo,
            List<PrefixTracker.Declaration> needed,
            RawTag tag,
            int maxBytes) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(contentTo - contentFrom + 64 * needed.size());
        int copied = contentFrom;
        for (int i = 0; i < size; i++) {
            tag.read(in, base + positions[2 * i], base + positions[2 * i + 1]);
            int nameTo = tag.nameTo - base;
            out.write(in, base + copied, nameTo - copied);
            copied = nameTo;
            for (PrefixTracker.Declaration each : needed) {
                if (!declares(tag, in, each.prefix())) {
                    out.writeBytes(attribute(each));
                    requireRoom(out.size(), maxBytes);
                }
            }
        }
        out.write(in, base + copied, contentTo - copied);
        return out.toByteArray();
    }

    /**
     * Fails if the content with its inserted namespace declarations exceeds twice {@code maxBytes}. The factor leaves
     * room for an element that arrived within the limit and grows by these declarations.
     */
    private static void requireRoom(int size, int maxBytes) {
        if (size > 2L * maxBytes) {
            throw XmlViolationException.limit("more than " + 2L * maxBytes
                    + " bytes in one first-level element after its inherited prefixes are redeclared");
        }
    }

    private static boolean declares(RawTag tag, byte[] in, byte[] prefix) {
        for (int i = 0; i < tag.attributes; i++) {
            if (tag.colons[i] >= 0
                    && tag.isDeclaration(i)
                    && Arrays.equals(in, tag.colons[i] + 1, tag.nameEnds[i], prefix, 0, prefix.length)) {
                return true;
            }
        }
        return false;
    }

    private static byte[] attribute(PrefixTracker.Declaration declaration) {
        StringBuilder out = new StringBuilder();
        String prefix = new String(declaration.prefix(), StandardCharsets.UTF_8);
        XmlWriter.attribute(out, "xmlns:" + prefix, declaration.namespace());
        return out.toString().getBytes(StandardCharsets.UTF_8);
    }
}
