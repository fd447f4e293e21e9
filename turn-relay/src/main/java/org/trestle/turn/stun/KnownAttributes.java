package org.trestle.turn.stun;

import java.util.BitSet;

/**
 * The comprehension-required attributes (below 0x8000) that an agent understands. It must not act on a message that
 * contains others (RFC 8489 section 6.3).
 */
public final class KnownAttributes {
    private final BitSet known = new BitSet();

    public KnownAttributes(int... types) {
        for (int type : types) {
            known.set(type);
        }
    }

    /** Returns a copy that also contains {@code type}. */
    public KnownAttributes and(int type) {
        KnownAttributes more = new KnownAttributes(type);
        more.known.or(known);
        return more;
    }

    /** Returns whether {@code type} is comprehension-required and unknown. */
    public boolean isUnknown(int type) {
        return !AttributeType.isOptional(type) && !known.get(type);
    }

    public boolean anyUnknown(StunMessage message) {
        for (int i = 0; i < message.attributes(); i++) {
            if (isUnknown(message.attribute(i))) {
                return true;
            }
        }
        return false;
    }
}
