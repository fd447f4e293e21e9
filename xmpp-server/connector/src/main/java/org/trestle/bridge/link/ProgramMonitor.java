package org.trestle.bridge.link;

import com.google.common.primitives.Longs;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Checks that the program behind a link works, and reports its {@link ProgramState} to the cluster. A report ends nothing: it only lets
 * a standby that works take over. Confined to the link's thread.
 *
 * <p>The monitor pings the program (XEP-0199) periodically and between its stanzas, so a program that works through a backlog keeps
 * answering. Other output extends the timeout by one for each stanza ahead of the next ping, but no further, because a timer may
 * produce it while the reader hangs. A program that ignores pings is not judged. Time is counted in ticks, so a pause of the whole host
 * does not count.
 */
public final class ProgramMonitor {
    private static final Logger log = LoggerFactory.getLogger(ProgramMonitor.class);
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();
    private static final Element DISCOVERY =
            Element.of("query", "http://jabber.org/protocol/disco#info").build();
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final int PING_SECONDS = 2;

    /** The interval while a ping is unanswered. The program may have dropped that one. */
    private static final int SLOW_PING_SECONDS = 12;

    /** A first answer within this time of the handshake shows that the program needs no time to start. It includes the first tick. */
    private static final Duration PROMPT_ANSWER = Duration.ofMillis(1_500);

    private static final int REPORT_RETRY_SECONDS = 5;

    /** A report is repeated, because an abandoned node may have committed an older one after it. */
    private static final int REPORT_REPEAT_SECONDS = 60;

    /** A promotion has succeeded if the program has worked for this many response timeouts. */
    private static final int TIMEOUTS_UNTIL_STABLE = 25;

    // In each second, the first pings are close together. The later ones add little to a high rate.
    private static final int DENSE_PINGS_PER_SECOND = 64;
    private static final int STANZAS_PER_DENSE_PING = 8;
    private static final int STANZAS_PER_PING = 32;

    /** A program that needs this long per stanza may need as long for a ping, so it gets fewer. */
    private static final Duration SLOW_PACE = Duration.ofMillis(100);

    private static final int MAX_UNANSWERED_PINGS = 1024;

    /** The limit for a program that answers no pings. It confirms only once a second, which must not limit its rate. */
    private static final int MAX_UNREAD_BYTES = 256 << 10;

    /** The connection to the program. */
    public interface Program {
        void ping(Iq request);

        /** Returns whether the program's output is left unread because the cluster is behind. */
        boolean isThrottled();

        /** Returns how much memory the program's unconfirmed messages may take. */
        int maxUnconfirmedBytes();

        /** Finds out whether input waits in the program's socket. The answer comes on the link's thread, and is false if that is unknown. */
        default void examineSocket(Consumer<Boolean> hasUnreadInput) {
            hasUnreadInput.accept(false);
        }
    }

    /** @param stanzas the number of stanzas between the previous ping and this one */
    private record Ping(long number, int stanzas, long sentNanos) {}

    private record Report(ProgramState state, @Nullable PingHabit pings) {}

    private final FailoverLink link;
    private final Jid address;
    private final ProgramPolicy policy;
    private final Program program;
    private final String idPrefix;
    private final Deque<Ping> unanswered = new ArrayDeque<>();
    private final UnconfirmedMessages messages = new UnconfirmedMessages();
    private Report reported = new Report(ProgramState.UNKNOWN, null);
    private PingHabit habit = PingHabit.IGNORES;
    private boolean hasReacted;
    private boolean mustReact;
    private boolean isExaminingSocket;
    private boolean hadUnreadInput;
    private boolean reportsFirstAnswer;
    private long pings;
    private long lastAnswerNanos;

    /** How long the program has needed for each of the stanzas that it has confirmed last. */
    private Duration pace = Duration.ZERO;

    private int pingsInSecond;
    private int stanzasSincePing;
    private int unconfirmedStanzas;
    private int secondsUntilPing;
    private int secondsUntilReport;
    private int activeSeconds;
    private int secondsSinceFirstReaction;
    private int workingSeconds;
    private int secondsWithoutAnswer;
    private int secondsWithoutOutput;

    public ProgramMonitor(FailoverLink link, Jid address, ProgramPolicy policy, Program program) {
        this.link = link;
        this.address = address;
        this.policy = policy;
        this.program = program;
        idPrefix = "alive-" + Integer.toHexString(link.uniqueName.hashCode()) + "-";
        lastAnswerNanos = link.now();
    }

    /** Starts the checks, after the program has been told of its session. They run while the link has a node, and end with it. */
    public void start() {
        link.environment.timers().after(TICK, this::tick);
    }

    /** Pings the program now, and reports its first answer without waiting for a tick. A pool gives it no call before that. */
    public void checkAtOnce() {
        reportsFirstAnswer = true;
        ping();
        secondsUntilPing = 0; // A program that is still starting may drop this ping.
    }

    /**
     * Counts the program as working only when it has sent a stanza, even if it may ignore pings. Many such programs answer service
     * discovery (XEP-0030).
     */
    public void requireReaction() {
        mustReact = true;
        program.ping(Iq.of(Iq.Type.GET, link.server, address, discoveryId(), DISCOVERY));
    }

    private String discoveryId() {
        return idPrefix + "discovery";
    }

    /** Asks the cluster to let the successor wait, because the program is being stopped. */
    public void reportStopping() {
        link.ask(null, Iq.Type.SET, reported.state.report(link.uniqueName, reported.pings, true));
    }

    public ProgramState state() {
        return reported.state;
    }

    private boolean answersPings() {
        return habit != PingHabit.IGNORES;
    }

    /** Returns whether the program has confirmed all that it has been sent. */
    public boolean hasCaughtUp() {
        return answersPings() && unconfirmedStanzas == 0 && unanswered.isEmpty();
    }

    /** Called after a stanza has been written to the program. */
    public void delivered(Stanza stanza) {
        if (!confirmsWithPings()) {
            messages.add(
                    stanza, link.delivering(), pings + 1, Math.min(MAX_UNREAD_BYTES, program.maxUnconfirmedBytes()));
            return;
        }
        messages.add(stanza, link.delivering(), pings + 1, program.maxUnconfirmedBytes());
        unconfirmedStanzas++;
        stanzasSincePing++;
        if (stanzasSincePing >= stanzasPerPing() && unanswered.size() < MAX_UNANSWERED_PINGS) {
            ping();
        }
    }

    private boolean confirmsWithPings() {
        return answersPings() || policy.expectsPingAnswers();
    }

    /** A program that answers no pings confirms its messages by reading them. The examination takes the number of a ping. */
    private void examineSocket() {
        isExaminingSocket = true;
        long number = ++pings;
        program.examineSocket(isUnread -> {
            isExaminingSocket = false;
            hadUnreadInput = isUnread;
            if (!isUnread && !confirmsWithPings()) {
                messages.confirm(number);
                link.onConfirmed();
            }
        });
    }

    private int stanzasPerPing() {
        if (pingsInSecond >= DENSE_PINGS_PER_SECOND) {
            return STANZAS_PER_PING;
        }
        // The first stanzas of a backlog show the program's pace, before it has to work through a longer run.
        return pace.compareTo(SLOW_PACE) > 0
                ? STANZAS_PER_DENSE_PING
                : Math.min(unconfirmedStanzas - stanzasSincePing, STANZAS_PER_DENSE_PING);
    }

    /** Inspects a stanza from the program. Returns true if it answers a ping, so that it must not be forwarded. */
    public boolean consumes(Stanza stanza) {
        hasReacted = true;
        secondsWithoutOutput = 0;
        if (!(stanza instanceof Iq iq) || iq.isRequest()) {
            return false;
        }
        secondsWithoutAnswer = 0;
        Long number = iq.id().startsWith(idPrefix) ? Longs.tryParse(iq.id().substring(idPrefix.length())) : null;
        if (number != null) {
            onAnswer(number);
        }
        return number != null || iq.id().equals(discoveryId());
    }

    private void onAnswer(long number) {
        long now = link.now();
        if (!answersPings()) {
            habit = now - lastAnswerNanos < PROMPT_ANSWER.toNanos() ? PingHabit.ANSWERS_AT_ONCE : PingHabit.ANSWERS;
        }
        policy.expect(habit);
        messages.confirm(number);
        link.onConfirmed();
        while (!unanswered.isEmpty() && unanswered.element().number <= number) {
            Ping answered = unanswered.remove();
            unconfirmedStanzas -= answered.stanzas;
            long elapsed = Math.min(now - answered.sentNanos, now - lastAnswerNanos);
            if (answered.stanzas > 0) {
                pace = Duration.ofNanos(elapsed / answered.stanzas);
            }
        }
        lastAnswerNanos = now;
        secondsUntilPing = unanswered.isEmpty() ? PING_SECONDS : SLOW_PING_SECONDS;
        if (reportsFirstAnswer) {
            reportsFirstAnswer = false;
            report(judge());
        }
    }

    /** Pings the program now. */
    public void ping() {
        pings++;
        if (unanswered.size() < MAX_UNANSWERED_PINGS) {
            unanswered.add(new Ping(pings, stanzasSincePing, link.now()));
            stanzasSincePing = 0;
        }
        pingsInSecond++;
        secondsUntilPing = SLOW_PING_SECONDS;
        program.ping(Iq.of(Iq.Type.GET, link.server, address, idPrefix + pings, PING));
    }

    private void tick() {
        if (!link.isOpen()) {
            return;
        }
        link.environment.timers().after(TICK, this::tick);
        pingsInSecond = 0;
        if (!confirmsWithPings() && messages.size() > 0 && !isExaminingSocket) {
            examineSocket();
        }
        // Without a node, the program may be blocked by a request of its own.
        if (link.sending() == null) {
            return;
        }
        if (!program.isThrottled()) {
            activeSeconds++;
            secondsSinceFirstReaction += hasReacted ? 1 : 0;
            secondsWithoutAnswer = unanswered.isEmpty() ? 0 : secondsWithoutAnswer + 1;
            secondsWithoutOutput++;
            if (--secondsUntilPing <= 0) {
                ping();
            }
        }
        Report current = judge();
        if (current.state == ProgramState.WORKING) {
            onWorking();
        } else if (current.state == ProgramState.UNRESPONSIVE && link.isPaused()) {
            returnMessages(); // A link that cannot read would miss the request to yield.
        }
        if (!current.equals(reported) || --secondsUntilReport <= 0) {
            report(current);
        }
    }

    private Report judge() {
        if (answersPings()) {
            return new Report(hangs() ? ProgramState.UNRESPONSIVE : ProgramState.WORKING, habit);
        }
        boolean hasHadTimeToStart = activeSeconds >= policy.startTimeout().toSeconds();
        if ((mustReact || policy.expectsPingAnswers()) && !hasReacted) {
            return new Report(hasHadTimeToStart ? ProgramState.UNRESPONSIVE : ProgramState.STARTING, null);
        }
        // A program that starts late answers its first ping only after the stanzas that precede it.
        boolean ignoresPings = hasHadTimeToStart
                && (!policy.expectsPingAnswers()
                        || secondsSinceFirstReaction >= policy.responseTimeout().toSeconds());
        if (ignoresPings) {
            policy.onIgnoredPings();
        }
        return new Report(ProgramState.WORKING, ignoresPings ? PingHabit.IGNORES : null);
    }

    private boolean hangs() {
        int ahead = unanswered.isEmpty() ? 0 : unanswered.element().stanzas;
        long timeout = policy.responseTimeout().toSeconds();
        // A longer run of stanzas than the last one takes correspondingly longer. The factor allows for variation.
        long limit = timeout + pace.multipliedBy(2L * Math.max(0, ahead - 1)).toSeconds();
        boolean isSendingResults = secondsWithoutOutput < timeout;
        return secondsWithoutAnswer >= (isSendingResults ? Math.max(limit, timeout * (ahead + 1)) : limit);
    }

    private void onWorking() {
        if (++workingSeconds == TIMEOUTS_UNTIL_STABLE * policy.responseTimeout().toSeconds()) {
            policy.onStable();
        }
        if (answersPings() || secondsWithoutOutput <= 1) {
            link.onReceiverProgress();
        }
    }

    private void report(Report current) {
        if (current.state != state() && current.state == ProgramState.UNRESPONSIVE) {
            log.warn(
                    "the program of {} does not answer, so a standby may take over; restart the program, or raise the timeouts in"
                            + " trestle.connector.program if it is only slow",
                    address);
        } else if (current.state != state() && state() == ProgramState.UNRESPONSIVE) {
            log.info("the program of {} answers again", address);
        }
        reported = current;
        secondsUntilReport = REPORT_RETRY_SECONDS;
        link.ask(null, Iq.Type.SET, current.state.report(link.uniqueName, current.pings, false))
                .thenAccept(answer -> {
                    if (!answer.isError() && Objects.equals(reported, current)) {
                        secondsUntilReport = REPORT_REPEAT_SECONDS;
                    }
                });
    }

    /** Called once when the program's stream has ended, before the link finishes. */
    public void stop() {
        if (!confirmsWithPings() && !hadUnreadInput) {
            messages.confirm(Long.MAX_VALUE); // The program has kept up, so it has probably read its last messages too.
        }
        returnMessages();
        if (state() != ProgramState.UNRESPONSIVE) {
            return;
        }
        if (!answersPings()) {
            policy.onFailedStart();
        } else if (link.wasStandby()
                && workingSeconds
                        < TIMEOUTS_UNTIL_STABLE * policy.responseTimeout().toSeconds()) {
            policy.onFailedTerm();
        }
    }

    private void returnMessages() {
        int unconfirmed = messages.size();
        if (unconfirmed > 0) {
            int returned = messages.returnAll(address, error -> link.isOpen() && link.send(error));
            log.warn(
                    "the program of {} has not confirmed {} messages; returned {} of them to their senders",
                    address,
                    unconfirmed,
                    returned);
        }
    }
}
