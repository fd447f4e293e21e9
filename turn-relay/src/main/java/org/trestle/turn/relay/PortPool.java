package org.trestle.turn.relay;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntPredicate;
import org.trestle.base.address.AddressFamily;

/**
 * Tracks which ports of the relay port range are in use. All event loops share it; it is thread-safe and lock-free.
 * Ports are chosen with a cryptographic random source, so that the next port cannot be guessed (RFC 8656 section 7.2).
 * UDP and TCP, and IPv4 and IPv6, share one set of numbers, and the pool records the transport and family of each port
 * in use.
 */
public final class PortPool implements RelayPortUsage {
    /** The result if no port is free. */
    public static final int NONE = -1;

    private static final int UNUSED = 0;

    /**
     * The number of failed bind attempts after which the search for a free port stops. That many failures suggest a
     * cause other than busy ports, such as a lack of file descriptors.
     */
    private static final int MAX_FAILED_BINDS = 16;

    private final int first;
    private final int count;
    private final AtomicLongArray used;
    /** For each port, either {@link #UNUSED} or its transport and family as encoded by {@link #use}. */
    private final AtomicIntegerArray uses;

    private final AtomicLong releases = new AtomicLong();
    private final SecureRandom random;

    /** Creates a pool of the ports from {@code first} to {@code last}, inclusive. */
    public PortPool(int first, int last, SecureRandom random) {
        if (first < 1024 || last > 65535 || last < first) {
            throw new IllegalArgumentException(
                    "the relay range " + first + "-" + last + " must lie in 1024-65535, the smaller port first");
        }
        this.first = first;
        this.count = last - first + 1;
        this.used = new AtomicLongArray((count + 63) / 64);
        this.uses = new AtomicIntegerArray(count);
        this.random = random;
    }

    public boolean contains(int port) {
        return port >= first && port < first + count;
    }

    @Override
    public boolean holds(int port, AddressFamily family, boolean tcp) {
        return contains(port) && uses.get(port - first) == use(family, tcp);
    }

    @Override
    public long releases() {
        return releases.get();
    }

    private static int use(AddressFamily family, boolean tcp) {
        return family.number() << 1 | (tcp ? 1 : 0);
    }

    /** How many ports are in use. */
    public int inUse() {
        int sum = 0;
        for (int i = 0; i < used.length(); i++) {
            sum += Long.bitCount(used.get(i));
        }
        return sum;
    }

    public int size() {
        return count;
    }

    /**
     * Finds a free port and marks it as in use. Returns {@link #NONE} if no port is available.
     *
     * @param tcp whether the port is for TCP peers
     * @param bound tries to bind a socket to a candidate port, and returns whether it succeeded
     */
    public int acquire(AddressFamily family, boolean tcp, IntPredicate bound) {
        return acquire(use(family, tcp), 1, port -> true, bound);
    }

    /** Like {@link #acquire}, for an even UDP port (EVEN-PORT). */
    public int acquireEven(AddressFamily family, IntPredicate bound) {
        return acquire(use(family, false), 1, port -> (port & 1) == 0, bound);
    }

    /**
     * Finds two consecutive free UDP ports, of which the first is even, and marks both as in use. {@code bound} is
     * called with a candidate even port; it must try to bind both ports and return whether it succeeded.
     */
    public int acquirePair(AddressFamily family, IntPredicate bound) {
        return acquire(use(family, false), 2, port -> (port & 1) == 0, bound);
    }

    private int acquire(int use, int width, IntPredicate wanted, IntPredicate bound) {
        int start = random.nextInt(count);
        int failed = 0;
        for (int i = 0; i < count && failed < MAX_FAILED_BINDS; i++) {
            int index = start + i < count ? start + i : start + i - count;
            if (!wanted.test(first + index) || index + width > count || !mark(index, width)) {
                continue;
            }
            if (bound.test(first + index)) {
                for (int j = 0; j < width; j++) {
                    uses.set(index + j, use);
                }
                return first + index;
            }
            failed++;
            for (int j = 0; j < width; j++) {
                release(first + index + j);
            }
        }
        return NONE;
    }

    private boolean mark(int index, int width) {
        if (!mark(index)) {
            return false;
        }
        if (width == 2 && !mark(index + 1)) {
            release(first + index);
            return false;
        }
        return true;
    }

    private boolean mark(int index) {
        long bit = 1L << index;
        while (true) {
            long word = used.get(index >> 6);
            if ((word & bit) != 0) {
                return false;
            }
            if (used.compareAndSet(index >> 6, word, word | bit)) {
                return true;
            }
        }
    }

    /** Releases a port. */
    public void release(int port) {
        int index = port - first;
        long bit = 1L << index;
        uses.set(index, UNUSED);
        releases.incrementAndGet();
        used.getAndUpdate(index >> 6, word -> word & ~bit);
    }
}
