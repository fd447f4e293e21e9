package org.trestle.deploy.bridge;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A flow of numbered stanzas from one sender to one receiver, counted at both ends. */
public final class NumberedStanzaFlow {
    /** Matches the sequence number and the send time. The length limits ensure that both fit in a long. */
    private static final Pattern BODY = Pattern.compile("([0-9]{1,18}) (-?[0-9]{1,18})");

    private static final String ID = "s";

    private final String from;
    private final String to;
    /**
     * The sequence numbers of the stanzas that have been neither delivered nor returned as an error. A stanza can be
     * both delivered and returned if a node fails before acknowledging it, so the counters alone cannot show what is
     * missing.
     */
    private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong returned = new AtomicLong();
    private final AtomicLong outOfOrder = new AtomicLong();
    private final AtomicLong longest = new AtomicLong();
    private final AtomicLong lastNumber = new AtomicLong();
    private volatile long mark = Long.MAX_VALUE;
    private volatile long firstAfterMark;
    private volatile String lastDisorder = "";
    /** Ring buffer of the latest arrival times, written by the threads of one bridge. */
    private final AtomicLongArray arrivals = new AtomicLongArray(256);

    NumberedStanzaFlow(String from, String to) {
        this.from = from;
        this.to = to;
    }

    String from() {
        return from;
    }

    String to() {
        return to;
    }

    /** Sends the next stanza through {@code bridge}. It counts as sent only if the bridge accepts it. */
    void send(SimulatedCallBridge bridge) {
        long number = sent.get() + 1;
        sending(number);
        if (bridge.send(to, ID + number, number + " " + System.nanoTime())) {
            sent.incrementAndGet();
        } else {
            inFlight.remove(number);
        }
    }

    /** A sender that accepts every stanza and transmits it eventually. */
    interface Sender {
        void send(String id, String body);
    }

    void send(Sender sender) {
        sendToAll(List.of(this), sender);
    }

    /**
     * Sends one stanza that has several receivers, such as a room message, and counts it as sent in each receiver's
     * flow.
     */
    static void sendToAll(List<NumberedStanzaFlow> exchanges, Sender sender) {
        long number = 0;
        for (NumberedStanzaFlow each : exchanges) {
            number = each.sent.incrementAndGet();
            each.sending(number);
        }
        sender.send(ID + number, number + " " + System.nanoTime());
    }

    void sending(long number) {
        inFlight.add(number);
    }

    /** Records the delivery of a stanza. A body of another format, such as an automatic reply, is ignored. */
    void delivered(String body) {
        Matcher ours = BODY.matcher(body);
        if (!ours.matches()) {
            return;
        }
        long number = Long.parseLong(ours.group(1));
        long sentAt = Long.parseLong(ours.group(2));
        long now = System.nanoTime();
        inFlight.remove(number);
        longest.accumulateAndGet(now - sentAt, Math::max);
        arrivals.set((int) (delivered.getAndIncrement() % arrivals.length()), now);
        long last = lastNumber.getAndSet(number);
        if (last >= number) {
            outOfOrder.incrementAndGet();
            lastDisorder = number + " after " + last;
        }
        if (firstAfterMark == 0 && sentAt - mark >= 0 && mark != Long.MAX_VALUE) {
            firstAfterMark = now;
        }
    }

    /** Records that the stanza with this ID was returned as an error. */
    void returned(String id) {
        if (id.matches(ID + "[0-9]{1,18}")) {
            inFlight.remove(Long.parseLong(id.substring(ID.length())));
            returned.incrementAndGet();
        }
    }

    /** Starts watching for the first delivery of a stanza sent after {@code nanos}. */
    void mark(long nanos) {
        firstAfterMark = 0;
        mark = nanos;
    }

    /** Returns the latest arrival times, in no particular order. */
    LongStream arrivals() {
        return IntStream.range(0, (int) Math.min(delivered.get(), arrivals.length()))
                .mapToLong(arrivals::get);
    }

    /**
     * Returns the arrival time of the first stanza that was sent after the time given to {@link #mark}, or 0 if none
     * has arrived.
     */
    long firstAfterMark() {
        return firstAfterMark;
    }

    public long sent() {
        return sent.get();
    }

    public long deliveredCount() {
        return delivered.get();
    }

    public long returnedCount() {
        return returned.get();
    }

    /** Returns the highest latency. */
    public long longestMillis() {
        return longest.get() / 1_000_000;
    }

    /** Returns the number of stanzas that were neither delivered nor returned. */
    public long lost() {
        return inFlight.size();
    }

    /** Lists the sequence numbers of the lost stanzas, for diagnosis. */
    String lostNumbers() {
        return from + " to " + to + ": " + new TreeSet<>(inFlight);
    }

    /** Describes the last stanza that was duplicated or arrived out of order. */
    String lastDisorder() {
        return from + " to " + to + ": " + lastDisorder;
    }

    /** The totals of several flows. */
    record Totals(long sent, long delivered, long returned, long lost, long outOfOrder) {
        /** Returns whether at least one stanza was sent, and all were delivered exactly once and in order. */
        boolean isExactlyOnce() {
            return sent > 0 && delivered == sent && returned + lost + outOfOrder == 0;
        }

        String describe() {
            return "sent " + sent + ", delivered " + delivered + ", bounced " + returned
                    + (lost == 0 ? ", lost " : ", not yet delivered ") + lost + ", reordered or duplicated "
                    + outOfOrder;
        }
    }

    static Totals sum(List<NumberedStanzaFlow> exchanges) {
        return new Totals(
                exchanges.stream().mapToLong(NumberedStanzaFlow::sent).sum(),
                exchanges.stream().mapToLong(NumberedStanzaFlow::deliveredCount).sum(),
                exchanges.stream().mapToLong(NumberedStanzaFlow::returnedCount).sum(),
                exchanges.stream().mapToLong(NumberedStanzaFlow::lost).sum(),
                exchanges.stream().mapToLong(NumberedStanzaFlow::outOfOrder).sum());
    }

    public long outOfOrder() {
        return outOfOrder.get();
    }
}
