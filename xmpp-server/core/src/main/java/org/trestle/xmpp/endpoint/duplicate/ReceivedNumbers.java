package org.trestle.xmpp.endpoint.duplicate;

import java.util.Arrays;

/**
 * The sequence numbers that one recipient has received from one sender. The set is exact, except for one range of old
 * numbers that it is known to have forgotten. Numbers wrap around, so they are compared by subtraction.
 *
 * <p>A sender numbers its stanzas to all recipients together, so the set may be sparse. It is a sorted array of blocks.
 * The upper half of a block is a multiple of 32, and the lower half is a bitmap of the 32 numbers that start there.
 */
final class ReceivedNumbers {
    /**
     * How far below the highest number nothing is forgotten. That is more than the stanzas that fit into a connector's
     * resend buffer, or into the node bus's queue for one node, both of which apply backpressure.
     */
    static final int RETAINED_DISTANCE = 1 << 18;

    /** The number of blocks that are kept at any distance. */
    static final int MIN_BLOCKS = 16;

    /** Older numbers are discarded without a trace, because they would soon look like future ones. */
    private static final int MAX_DISTANCE = 1 << 30;

    private long[] blocks = new long[1];
    private int size;
    private int forgottenFrom;
    private int forgottenCount;
    private boolean presumesReceived;

    /** Returns a set that knows only the numbers from {@code first} on, and presumes that all earlier ones have arrived. */
    static ReceivedNumbers presumingAllBefore(int first) {
        ReceivedNumbers numbers = new ReceivedNumbers();
        numbers.forgottenFrom = first - MAX_DISTANCE;
        numbers.forgottenCount = MAX_DISTANCE;
        numbers.presumesReceived = true;
        return numbers;
    }

    /** Returns a set that has this number, and has forgotten all earlier ones. */
    static ReceivedNumbers knowingOnly(int highest) {
        ReceivedNumbers numbers = presumingAllBefore(highest);
        numbers.presumesReceived = false;
        numbers.add(highest);
        return numbers;
    }

    /** Adds a number, and returns whether it was absent. */
    boolean add(int number) {
        int index = indexOf(number);
        if (index >= 0) {
            boolean isNew = (blocks[index] & bitOf(number)) == 0;
            blocks[index] |= bitOf(number);
            return isNew;
        }
        addBlock((long) (number & -Integer.SIZE) << Integer.SIZE | bitOf(number));
        return true;
    }

    /** Adds a block of which the set has no number yet. */
    private void addBlock(long block) {
        int start = startOf(block);
        if (size > 0 && Math.abs((long) (start - highest())) > MAX_DISTANCE / 2) {
            size = 0; // A component may continue its sequence at any number.
            forgottenCount = 0;
        }
        if (size == blocks.length || (size > 0 && start - startOf(blocks[0]) > MAX_DISTANCE)) {
            forgetOldest(expiredBlocks(start));
        }
        int index = -indexOf(start) - 1;
        System.arraycopy(blocks, index, blocks, index + 1, size++ - index);
        blocks[index] = block;
        int excess = start - forgottenFrom - MAX_DISTANCE;
        if (forgottenCount > 0 && excess > 0) {
            forgottenFrom += excess;
            forgottenCount = Math.max(0, forgottenCount - excess);
        }
    }

    private int expiredBlocks(int newest) {
        int count = 0;
        while (count < size
                && newest - lastOf(blocks[count])
                        > (size - count > MIN_BLOCKS ? RETAINED_DISTANCE : MAX_DISTANCE / 2)) {
            count++;
        }
        return count;
    }

    /** Forgets the older half of the blocks, unless there are few. */
    void shrink() {
        if (size > MIN_BLOCKS) {
            forgetOldest(size / 2);
        }
    }

    /** Moves the remaining blocks into a new array, which has room for more. */
    private void forgetOldest(int count) {
        if (count > 0) {
            int from = startOf(blocks[0]) + Integer.numberOfTrailingZeros((int) blocks[0]);
            int end = lastOf(blocks[count - 1]) + 1;
            if (forgottenCount > 0) {
                from += Math.min(0, forgottenFrom - from);
                end += Math.max(0, forgottenFrom + forgottenCount - end);
            }
            forgottenFrom = from;
            forgottenCount = end - from;
            presumesReceived = false;
        }
        size -= count;
        blocks = Arrays.copyOfRange(blocks, count, count + size + size / 4 + 2);
    }

    boolean contains(int number) {
        int index = indexOf(number);
        return index >= 0 && (blocks[index] & bitOf(number)) != 0;
    }

    /** Returns whether the set cannot tell if this number was added. */
    boolean hasForgotten(int number) {
        return Integer.compareUnsigned(number - forgottenFrom, forgottenCount) < 0 && !contains(number);
    }

    /** Returns whether the forgotten numbers are those of {@link #presumingAllBefore}. */
    boolean presumesReceived() {
        return presumesReceived;
    }

    /** Returns the highest number of a set that is not empty. */
    int highest() {
        return lastOf(blocks[size - 1]);
    }

    /** Returns the heap that the blocks take, in bytes. */
    int footprint() {
        return blocks.length * Long.BYTES;
    }

    int blockCount() {
        return size;
    }

    long block(int index) {
        return blocks[index];
    }

    /** Returns the first forgotten number in the upper half, and the length of the range in the lower one. */
    long forgottenRange() {
        return (long) forgottenFrom << Integer.SIZE | Integer.toUnsignedLong(forgottenCount);
    }

    /** Returns a set with the results of another one's {@link #block}, {@link #forgottenRange} and {@link #presumesReceived}. */
    static ReceivedNumbers of(long[] blocks, long forgottenRange, boolean presumesReceived) {
        ReceivedNumbers numbers = new ReceivedNumbers();
        numbers.blocks = blocks;
        numbers.size = blocks.length;
        numbers.forgottenFrom = (int) (forgottenRange >> Integer.SIZE);
        numbers.forgottenCount = (int) forgottenRange;
        numbers.presumesReceived = presumesReceived;
        return numbers;
    }

    /** Finds a number's block, with the result of {@link Arrays#binarySearch}. It tries the newest block first. */
    private int indexOf(int number) {
        int low = 0;
        int high = size - 1;
        for (int probe = high; low <= high; probe = (low + high) >>> 1) {
            int ahead = (number & -Integer.SIZE) - startOf(blocks[probe]);
            if (ahead == 0) {
                return probe;
            } else if (ahead > 0) {
                low = probe + 1;
            } else {
                high = probe - 1;
            }
        }
        return -low - 1;
    }

    private static int startOf(long block) {
        return (int) (block >> Integer.SIZE);
    }

    private static int lastOf(long block) {
        return startOf(block) + Integer.SIZE - 1 - Integer.numberOfLeadingZeros((int) block);
    }

    private static long bitOf(int number) {
        return 1L << (number & (Integer.SIZE - 1));
    }
}
