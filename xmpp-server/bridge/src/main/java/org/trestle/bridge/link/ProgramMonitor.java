package org.trestle.bridge.link;

import com.google.common.primitives.Longs;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Checks that the program behind a link works, and reports its {@link ProgramState} to the cluster. Confined to the link's thread.
 *
 * <p>The monitor pings the program (XEP-0199) periodically and between its stanzas, so a program that works through a backlog keeps
 * answering. A reply to a stanza is progress too. Other output is not, because a timer may produce it while the reader hangs. A
 * program that has never answered a ping is not judged. Time is counted in ticks, so a pause of the whole host does not count.
 */
public final class ProgramMonitor {
    private static final Logger log = LoggerFactory.getLogger(ProgramMonitor.class);
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final int PING_SECONDS = 2;
    private static final int TIMEOUT_SECONDS = 12;
    private static final int PROOF_SECONDS = 3;
    private static final int REPORT_RETRY_SECONDS = 5;

    /** A report is repeated, because an abandoned node may have committed an older one after it. */
    private static final int REPORT_REPEAT_SECONDS = 60;

    // In each second, the first pings are close together. The later ones add little to a high rate.
    private static final int DENSE_PINGS_PER_SECOND = 64;
    private static final int STANZAS_PER_DENSE_PING = 8;
    private static final int STANZAS_PER_PING = 32;

    private static final int MAX_UNANSWERED_PINGS = 1024;

    /** How a program has to show that it has noticed the start of its session. */
    public enum Proof {
        /** It has only just logged in. */
        NONE,
        /** It must send any stanza. */
        STANZA,
        /**
         * It must answer a ping without a recipient, for which it needs its own address. A library that has abandoned its
         * handshake, such as xmpp.js after 2 s, lacks that address, but still answers other pings.
         */
        OWN_ADDRESS
    }

    /** The connection to the program. */
    public interface Program {
        void ping(Iq request);

        /** Returns whether the program's output is left unread because the cluster is behind. */
        boolean isThrottled();

        /** Reports the outcome of a proof. After a failure, the monitor has stopped. */
        void onProof(boolean hasSucceeded);
    }

    /** @param senders the hashes of the senders of the messages and presence just before this ping, for which no reply was seen */
    private record Ping(long number, List<Integer> senders) {}

    private final FailoverLink link;
    private final Jid address;
    private final Program program;
    private final String idPrefix;
    private final Deque<Ping> unanswered = new ArrayDeque<>();
    private List<Integer> senders = new ArrayList<>();
    private Proof proof = Proof.NONE;
    private ProgramState state = ProgramState.UNKNOWN;
    private boolean isStopped;
    private boolean answersPings;
    private boolean hasSent;
    private long pings;
    private int pingsInSecond;
    private int stanzasSincePing;
    private int secondsUntilPing;
    private int secondsUntilReport;
    private int secondsWithoutProgress;
    private int secondsOfProof;

    public ProgramMonitor(FailoverLink link, Jid address, Program program) {
        this.link = link;
        this.address = address;
        this.program = program;
        idPrefix = "alive-" + Integer.toHexString(link.uniqueName.hashCode()) + "-";
    }

    /** Starts the checks, after the program has been told of its session. They end with the link. */
    public void start(Proof required) {
        proof = required;
        if (required != Proof.NONE) {
            report(ProgramState.STARTING);
        }
        if (required == Proof.OWN_ADDRESS) {
            ping(null);
            ping(address);
        }
        link.environment.timers().after(TICK, this::tick);
    }

    public ProgramState state() {
        return state;
    }

    /** Called after a stanza has been written to the program. */
    public void delivered(Stanza stanza) {
        if (!answersPings || unanswered.size() >= MAX_UNANSWERED_PINGS) {
            return;
        }
        if (!(stanza instanceof Iq)) {
            senders.add(hashOf(stanza.from()));
        }
        if (++stanzasSincePing
                >= (pingsInSecond < DENSE_PINGS_PER_SECOND ? STANZAS_PER_DENSE_PING : STANZAS_PER_PING)) {
            ping(address);
        }
    }

    /** Inspects a stanza from the program. Returns true if it answers a ping, so that it must not be forwarded. */
    public boolean consumes(Stanza stanza) {
        hasSent = true;
        if (proof == Proof.STANZA) {
            endProof(true);
        }
        if (stanza instanceof Iq iq && !iq.isRequest()) {
            secondsWithoutProgress = 0;
            Long number = iq.id().startsWith(idPrefix) ? Longs.tryParse(iq.id().substring(idPrefix.length())) : null;
            if (number != null) {
                onAnswer(number);
            }
            return number != null;
        }
        if (!unanswered.isEmpty() && unanswered.element().senders.remove(hashOf(stanza.to()))) {
            secondsWithoutProgress = 0;
        }
        return false;
    }

    private static Integer hashOf(@Nullable Jid peer) {
        return peer == null ? 0 : peer.bare().hashCode();
    }

    private void onAnswer(long number) {
        answersPings = true;
        secondsUntilPing = Math.min(secondsUntilPing, PING_SECONDS);
        while (!unanswered.isEmpty() && unanswered.element().number <= number) {
            unanswered.remove();
        }
        if (proof == Proof.OWN_ADDRESS) {
            endProof(number == 1);
        }
    }

    private void ping(@Nullable Jid to) {
        pings++;
        if (answersPings && unanswered.size() < MAX_UNANSWERED_PINGS) {
            unanswered.add(new Ping(pings, senders));
        }
        senders = new ArrayList<>();
        stanzasSincePing = 0;
        pingsInSecond++;
        secondsUntilPing = answersPings && state != ProgramState.UNRESPONSIVE ? PING_SECONDS : TIMEOUT_SECONDS;
        program.ping(Iq.of(Iq.Type.GET, link.server, to, idPrefix + pings, PING));
    }

    private void endProof(boolean hasSucceeded) {
        proof = Proof.NONE;
        isStopped = !hasSucceeded;
        program.onProof(hasSucceeded);
    }

    private void tick() {
        if (isStopped || !link.isOpen()) {
            return;
        }
        link.environment.timers().after(TICK, this::tick);
        pingsInSecond = 0;
        // Without a node, the program may be blocked by a request of its own.
        if (!program.isThrottled() && link.sending() != null) {
            secondsWithoutProgress = unanswered.isEmpty() ? 0 : secondsWithoutProgress + 1;
            if (--secondsUntilPing <= 0) {
                ping(address);
            }
        }
        if (proof == Proof.NONE) {
            judge();
        } else if (++secondsOfProof >= PROOF_SECONDS) {
            // The program may ignore all pings. Only a standby is required to connect again, and can prove itself that
            // way.
            endProof(hasSent || !link.wasStandby());
        }
    }

    private void judge() {
        ProgramState current =
                secondsWithoutProgress < TIMEOUT_SECONDS ? ProgramState.WORKING : ProgramState.UNRESPONSIVE;
        if (current != state || --secondsUntilReport <= 0) {
            report(current);
        }
    }

    /** Tells the cluster the state of the program. */
    public void report(ProgramState current) {
        if (current != state && current == ProgramState.UNRESPONSIVE) {
            log.warn("the program of {} does not answer, so a standby may take over; restart the program", address);
        } else if (current != state && state == ProgramState.UNRESPONSIVE) {
            log.info("the program of {} answers again", address);
        }
        state = current;
        secondsUntilReport = REPORT_RETRY_SECONDS;
        link.ask(null, Iq.Type.SET, current.report(link.uniqueName)).thenAccept(answer -> {
            if (!answer.isError() && state == current) {
                secondsUntilReport = REPORT_REPEAT_SECONDS;
            }
        });
    }
}
