package org.trestle.bridge.link;

import java.time.Duration;
import java.util.function.Supplier;
import org.trestle.base.time.Backoff;
import org.trestle.protocol.connector.PingHabit;

/**
 * What the connector expects of the program of one address. It outlasts the program's streams, so that a recovery which has failed is
 * not repeated unchanged: the timeout that has ended it doubles. Confined to the links' thread.
 *
 * <p>The response timeout doubles, up to an hour, if a promoted program is replaced as unresponsive within 25 timeouts, and returns when it
 * has worked for as long. The start timeout is a tenth as long if the active program has answered its first ping at once.
 */
public final class ProgramPolicy {
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);
    private static final int PROMPT_START_DIVISOR = 10;

    /**
     * The operator's limits.
     *
     * @param start how long a program may take to react to the start of its session
     * @param response how long it may take for a stanza afterwards
     */
    public record Timeouts(Duration start, Duration response) {}

    private final Supplier<Timeouts> configured;
    private PingHabit pings = PingHabit.IGNORES;
    private Duration lastAbandonedWait = Duration.ZERO;
    private boolean hasHandshakeTimeout;
    private boolean talksAsStandby;
    private boolean hasIgnoredPings;
    private int failedStarts;
    private int failedTerms;

    public ProgramPolicy(Supplier<Timeouts> configured) {
        this.configured = configured;
    }

    public Duration startTimeout() {
        return new Backoff(configured.get().start(), MAX_TIMEOUT).pause(failedStarts);
    }

    Duration responseTimeout() {
        return new Backoff(configured.get().response(), MAX_TIMEOUT).pause(failedTerms);
    }

    /** Returns whether the program is known to answer pings. XEP-0114 does not oblige it to, so silence means nothing otherwise. */
    public boolean expectsPingAnswers() {
        return pings != PingHabit.IGNORES;
    }

    public void expect(PingHabit habit) {
        pings = habit;
    }

    /** Returns whether this connector has seen the program ignore pings. The cluster also states that habit while it knows none. */
    public boolean hasIgnoredPings() {
        return hasIgnoredPings && !expectsPingAnswers();
    }

    void onIgnoredPings() {
        pings = PingHabit.IGNORES;
        hasIgnoredPings = true;
    }

    /**
     * Returns how long a standby that has waited for its handshake may read its pings without answering. If the active program has needed no
     * time to start, such a standby has abandoned its handshake. Its next stream does not wait, and gets the whole {@link #startTimeout}.
     */
    public Duration startTimeoutAfterWait() {
        return pings == PingHabit.ANSWERS_AT_ONCE ? startTimeout().dividedBy(PROMPT_START_DIVISOR) : startTimeout();
    }

    /** Returns whether a standby's handshake should be answered at once, because the program cannot wait but is quiet when online. */
    public boolean needsEarlyAnswer() {
        return hasHandshakeTimeout && !talksAsStandby;
    }

    /** Records that a standby has left after waiting for this long. Two equal times show a timeout, whereas one may be a restart. */
    public void onAbandonedWait(Duration wait) {
        hasHandshakeTimeout |= wait.minus(lastAbandonedWait).abs().compareTo(wait.dividedBy(5)) < 0;
        lastAbandonedWait = wait;
    }

    /** Records that the program has sent a message or a request while it only believed that it was active. */
    public void onTalkedAsStandby() {
        talksAsStandby = true;
    }

    public boolean hasFailedStart() {
        return failedStarts > 0;
    }

    /** Records that the program has not reacted within {@link #startTimeout}. */
    public void onFailedStart() {
        failedStarts++;
    }

    /** Records that the program was promoted, and was replaced as unresponsive soon afterwards. */
    void onFailedTerm() {
        failedTerms++;
    }

    /** Restores the configured timeouts, because the program has worked for long. */
    void onStable() {
        failedStarts = 0;
        failedTerms = 0;
    }
}
