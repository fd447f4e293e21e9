package org.trestle.deploy.bridge;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Checks the messages, presence and IQ requests of one sender for one receiver, and the IQ results that come back. They
 * share one numbering, and each must arrive once and in order, without any exception. Thread-safe.
 */
public final class MixedStanzaFlow {
    private static final int MAX_PROBLEMS = 20;

    /** The kinds of stanza, which take turns. */
    public enum Kind {
        IQ,
        MESSAGE,
        PRESENCE;

        public static Kind of(long number) {
            return values()[(int) (number % values().length)];
        }
    }

    private final String name;
    private final Lock lock = new ReentrantLock();
    private final List<String> problems = new ArrayList<>();
    private long sent;
    private long received;
    private long answered;
    private long lastArrivalNanos;
    private long longestPauseNanos;

    public MixedStanzaFlow(String name) {
        this.name = name;
    }

    /** Returns the ID of the stanza with this number. */
    public static String id(long number) {
        return "n" + number;
    }

    /** Returns the stanza with this number. */
    public static String xml(long number, String from, String to) {
        String attributes = " from='" + from + "' to='" + to + "' id='" + id(number) + "'";
        return switch (Kind.of(number)) {
            case IQ -> "<iq type='get'" + attributes + "><ping xmlns='urn:xmpp:ping'/></iq>";
            case MESSAGE -> "<message type='chat'" + attributes + "><body>" + number + "</body></message>";
            case PRESENCE -> "<presence" + attributes + "/>";
        };
    }

    /**
     * Records a stanza that one peer has received from another. It is ignored unless it has a numbered ID.
     *
     * @param incoming the flow from the other peer
     * @param outgoing the flow to the other peer, to which a result or an error belongs
     */
    public static void record(MixedStanzaFlow incoming, MixedStanzaFlow outgoing, String type, String id) {
        if (id.matches("n[0-9]{1,18}")) {
            long number = Long.parseLong(id.substring(1));
            switch (type) {
                case "error" -> outgoing.problem(Kind.of(number) + " " + number + " was returned with an error");
                case "result" -> outgoing.answered(number);
                default -> incoming.received(number);
            }
        }
    }

    /** Returns the number of the next stanza, which the caller must send. The first is 1. */
    public long next() {
        return locked(() -> ++sent);
    }

    /** Records the arrival of a stanza. */
    private void received(long number) {
        locked(() -> {
            expect(Kind.of(number).toString(), number, received + 1);
            long now = System.nanoTime();
            longestPauseNanos = received == 0 ? 0 : Math.max(longestPauseNanos, now - lastArrivalNanos);
            lastArrivalNanos = now;
            received = Math.max(received, number);
            return received;
        });
    }

    /** Records that the sender has got the result of the IQ request with this number. */
    private void answered(long number) {
        locked(() -> {
            expect("the result of IQ", number, answered + Kind.values().length);
            answered = Math.max(answered, number);
            return answered;
        });
    }

    private void expect(String what, long number, long expected) {
        if (number != expected) {
            problem(what + " " + number + " arrived instead of " + expected);
        }
    }

    /** Records any other violation, such as an error that was returned to the sender. */
    public void problem(String text) {
        locked(() -> problems.size() < MAX_PROBLEMS && problems.add(name + ": " + text));
    }

    public long sent() {
        return locked(() -> sent);
    }

    /** Returns whether the first {@code count} stanzas have arrived, and their requests have been answered. */
    public boolean hasDelivered(long count) {
        return locked(() -> received >= count && answered > count - Kind.values().length);
    }

    /** Returns the number of stanzas and results that have not arrived yet. */
    long undelivered() {
        return locked(() -> sent - received + (sent - answered) / Kind.values().length);
    }

    public List<String> problems() {
        return locked(() -> List.copyOf(problems));
    }

    /** Returns the longest time between two arrivals since the previous call. */
    public long takeLongestPauseMillis() {
        return locked(() -> {
            long millis = longestPauseNanos / 1_000_000;
            longestPauseNanos = 0;
            return millis;
        });
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public String toString() {
        return locked(() -> name + ": sent " + sent + ", last received " + received + ", last answered " + answered);
    }
}
