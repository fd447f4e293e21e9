package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.deploy.simulation.runtime.World;

/**
 * Checks that a slow recipient delays its senders' acknowledgements, their pings and their stanzas for healthy recipients by at
 * most a second. The control is the longest time that the same traffic has taken in this run before the recipient became slow.
 */
public final class LivenessRule {
    private static final long TOLERANCE_MILLIS = 1_000;
    private static final long PENDING = -1;

    /** What a sender waits for. */
    enum Wait {
        ACKNOWLEDGEMENT,
        /** The cluster acknowledges a stanza to the other server. */
        LINK_ACKNOWLEDGEMENT,
        PING,
        DELIVERY
    }

    private enum Phase {
        IDLE,
        CONTROL,
        WINDOW
    }

    private final class Sample {
        final String sender;
        final Wait wait;
        final String stanza;
        final long beginMillis = world.millis();
        long endMillis = PENDING;

        Sample(String sender, Wait wait, String stanza) {
            this.sender = sender;
            this.wait = wait;
            this.stanza = stanza;
        }

        boolean isPending() {
            return endMillis == PENDING;
        }

        long millis() {
            return (isPending() ? world.millis() : endMillis) - beginMillis;
        }
    }

    private final World world;
    private final List<Sample> samples = new ArrayList<>();
    private final Map<Wait, Long> controlMillis = new EnumMap<>(Wait.class);
    private final List<String> violations = new ArrayList<>();
    private Phase phase = Phase.IDLE;

    LivenessRule(World world) {
        this.world = world;
    }

    boolean isMeasuring() {
        return phase != Phase.IDLE;
    }

    /** Starts to measure a wait, which ends when the result is run. */
    Runnable measure(Peer sender, Wait wait, String stanza) {
        Sample sample = new Sample(sender.name, wait, stanza);
        samples.add(sample);
        return () -> sample.endMillis = world.millis();
    }

    public void beginControl() {
        phase = Phase.CONTROL;
    }

    /** Takes the times that were measured so far as the control, and measures those to be judged. */
    void beginWindow() {
        samples.forEach(sample -> controlMillis.merge(sample.wait, sample.millis(), Math::max));
        samples.clear();
        phase = Phase.WINDOW;
        world.trace(() -> "LivenessRule begins; the control in ms is " + controlMillis);
    }

    /** Measures no further waits. Those that have begun continue. */
    public void stopMeasuring() {
        phase = Phase.IDLE;
    }

    /** Describes the waits that have not ended. */
    public List<String> pending() {
        return samples.stream()
                .filter(Sample::isPending)
                .map(sample -> sample.sender + " " + sample.wait + " " + sample.stanza)
                .toList();
    }

    /** Returns whether every wait has ended or exceeded its limit. No fault may begin before that. */
    public boolean isDecided() {
        return samples.stream().allMatch(sample -> !sample.isPending() || isLate(sample));
    }

    private boolean isLate(Sample sample) {
        return sample.millis() > controlMillis.get(sample.wait) + TOLERANCE_MILLIS;
    }

    /** Records the longest late wait of each sender and kind. */
    void endWindow() {
        if (samples.isEmpty()) {
            throw new IllegalStateException(
                    "LivenessRule has measured nothing; the senders must write during its window");
        }
        Map<String, Sample> longest = new TreeMap<>();
        samples.forEach(sample -> longest.merge(
                sample.sender + " " + sample.wait,
                sample,
                (one, other) -> one.millis() >= other.millis() ? one : other));
        longest.forEach((key, sample) -> {
            String text = String.format(
                    Locale.ROOT,
                    "%s waits %s%d ms for the %s of %s, sent at %.3f s; the control took %d ms",
                    sample.sender,
                    sample.isPending() ? "more than " : "",
                    sample.millis(),
                    sample.wait,
                    sample.stanza,
                    sample.beginMillis / 1e3,
                    controlMillis.get(sample.wait));
            world.trace(() -> "LivenessRule ends; " + text);
            if (isLate(sample)) {
                report(text);
            }
        });
    }

    void report(String violation) {
        violations.add("LivenessRule: " + violation);
    }

    public List<String> violations() {
        return violations;
    }
}
