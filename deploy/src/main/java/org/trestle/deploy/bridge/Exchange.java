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

/** Numbered stanzas from one bridge to another, counted at both ends. */
public final class Exchange {
    /** Its number, and when it was sent; neither has more digits than fit. */
    private static final Pattern BODY = Pattern.compile("([0-9]{1,18}) (-?[0-9]{1,18})");

    private static final String ID = "s";

    private final String from;
    private final String to;
    /** Numbers of those that have neither arrived nor come back. Some do both, when their node is lost with its answers. */
    private final Set<Long> open = ConcurrentHashMap.newKeySet();

    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong returned = new AtomicLong();
    private final AtomicLong disordered = new AtomicLong();
    private final AtomicLong longest = new AtomicLong();
    private final AtomicLong lastNumber = new AtomicLong();
    private volatile long mark = Long.MAX_VALUE;
    private volatile long firstAfterMark;
    private volatile String lastDisorder = "";
    /** When the newest arrived, going round; written by one bridge's threads. */
    private final AtomicLongArray arrivals = new AtomicLongArray(256);

    Exchange(String from, String to) {
        this.from = from;
        this.to = to;
    }

    String from() {
        return from;
    }

    String to() {
        return to;
    }

    /** Sends the next stanza over {@code bridge}; it counts as sent when the bridge has taken it. */
    void send(Bridge bridge) {
        long number = sent.get() + 1;
        sending(number);
        if (bridge.send(to, ID + number, number + " " + System.nanoTime())) {
            sent.incrementAndGet();
        } else {
            open.remove(number);
        }
    }

    /** Somebody who takes every stanza, and brings it out sooner or later. */
    interface Sender {
        void send(String id, String body);
    }

    void send(Sender sender) {
        sendToAll(List.of(this), sender);
    }

    /** One stanza that goes to all of these. */
    static void sendToAll(List<Exchange> exchanges, Sender sender) {
        long number = 0;
        for (Exchange each : exchanges) {
            number = each.sent.incrementAndGet();
            each.sending(number);
        }
        sender.send(ID + number, number + " " + System.nanoTime());
    }

    void sending(long number) {
        open.add(number);
    }

    /** A stanza with this body arrived; one that is not ours, such as the answer of a robot, does not count. */
    void delivered(String body) {
        Matcher ours = BODY.matcher(body);
        if (!ours.matches()) {
            return;
        }
        long number = Long.parseLong(ours.group(1));
        long sentAt = Long.parseLong(ours.group(2));
        long now = System.nanoTime();
        open.remove(number);
        longest.accumulateAndGet(now - sentAt, Math::max);
        arrivals.set((int) (delivered.getAndIncrement() % arrivals.length()), now);
        long last = lastNumber.getAndSet(number);
        if (last >= number) {
            disordered.incrementAndGet();
            lastDisorder = number + " after " + last;
        }
        if (firstAfterMark == 0 && sentAt - mark >= 0 && mark != Long.MAX_VALUE) {
            firstAfterMark = now;
        }
    }

    /** The stanza with this id came back as an error. */
    void returned(String id) {
        if (id.matches(ID + "[0-9]{1,18}")) {
            open.remove(Long.parseLong(id.substring(ID.length())));
            returned.incrementAndGet();
        }
    }

    /** From now on, watch for the first delivery of a stanza sent after {@code nanos}. */
    void mark(long nanos) {
        firstAfterMark = 0;
        mark = nanos;
    }

    /** When the newest stanzas arrived, in no order. */
    LongStream arrivals() {
        return IntStream.range(0, (int) Math.min(delivered.get(), arrivals.length()))
                .mapToLong(arrivals::get);
    }

    /** When the first stanza sent after the mark arrived; 0 when none did yet. */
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

    /** How long the slowest one was on its way. */
    public long longestMillis() {
        return longest.get() / 1_000_000;
    }

    /** How many have neither arrived nor come back. */
    public long lost() {
        return open.size();
    }

    /** Which ones these are, for who looks for the reason. */
    String lostNumbers() {
        return from + " to " + to + ": " + new TreeSet<>(open);
    }

    /** What came last when a later one had arrived, or came twice. */
    String lastDisorder() {
        return from + " to " + to + ": " + lastDisorder;
    }

    /** Of several. */
    record Sum(long sent, long delivered, long returned, long lost, long disordered) {
        /** Something was sent, and all of it has arrived, once and in order. */
        boolean isWhole() {
            return sent > 0 && delivered == sent && returned + lost + disordered == 0;
        }

        String words() {
            return "sent " + sent + ", delivered " + delivered + ", returned to their sender " + returned + ", lost "
                    + lost + ", out of order or twice " + disordered;
        }
    }

    static Sum sum(List<Exchange> exchanges) {
        return new Sum(
                exchanges.stream().mapToLong(Exchange::sent).sum(),
                exchanges.stream().mapToLong(Exchange::deliveredCount).sum(),
                exchanges.stream().mapToLong(Exchange::returnedCount).sum(),
                exchanges.stream().mapToLong(Exchange::lost).sum(),
                exchanges.stream().mapToLong(Exchange::disordered).sum());
    }

    long disordered() {
        return disordered.get();
    }
}
