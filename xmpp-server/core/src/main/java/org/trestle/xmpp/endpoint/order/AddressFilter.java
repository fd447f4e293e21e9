package org.trestle.xmpp.endpoint.order;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;

/**
 * A set of bare addresses with a bounded size. It records their hashes, so it may report an address that was never
 * added. In arguments, null stands for all addresses.
 */
final class AddressFilter {
    private static final int NONE = -1;

    private final int bits;

    /** Most filters have one address, for which a bit set would take up to 8 KiB. */
    private int firstHash = NONE;

    private @Nullable BitSet otherHashes;
    private boolean hasAll;

    /** @param bits the number of distinct hashes; a power of two */
    AddressFilter(int bits) {
        this.bits = bits;
    }

    boolean isEmpty() {
        return !hasAll && firstHash == NONE;
    }

    void add(@Nullable List<Jid> addresses) {
        hasAll |= addresses == null;
        for (int i = 0; addresses != null && !hasAll && i < addresses.size(); i++) {
            addHash(hashOf(addresses.get(i)));
        }
    }

    private void addHash(int hash) {
        if (firstHash == NONE) {
            firstHash = hash;
        } else if (hash != firstHash) {
            allocated().set(hash);
        }
    }

    boolean containsAny(@Nullable List<Jid> addresses) {
        if (addresses == null || hasAll || firstHash == NONE) {
            return !isEmpty();
        }
        for (int i = 0; i < addresses.size(); i++) {
            int hash = hashOf(addresses.get(i));
            if (hash == firstHash || (otherHashes != null && otherHashes.get(hash))) {
                return true;
            }
        }
        return false;
    }

    /** Moves all addresses into a filter of the same size. */
    void moveTo(AddressFilter other) {
        other.hasAll |= hasAll;
        if (firstHash != NONE) {
            other.addHash(firstHash);
        }
        if (otherHashes != null) {
            other.allocated().or(otherHashes);
        }
        clear();
    }

    void clear() {
        firstHash = NONE;
        otherHashes = null;
        hasAll = false;
    }

    private BitSet allocated() {
        if (otherHashes == null) {
            otherHashes = new BitSet();
        }
        return otherHashes;
    }

    private int hashOf(Jid address) {
        return address.bare().hashCode() & (bits - 1);
    }
}
