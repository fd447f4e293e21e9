package org.trestle.xmpp.endpoint.admission;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the state of the {@link CommitAdmission}, and reports an overload that outlasts a burst. */
public final class OverloadReporter {
    /** The gauge that is 1 while the node is overloaded. */
    public static final String OVERLOADED_METER = "xmpp.overload.active";

    /** The gauge that the node's monitoring sets to 1 while the host starves the node. The senders are then not the cause. */
    public static final String STARVED_METER = "host.starved";

    private static final String SENDERS_METER = "xmpp.overload.senders";
    private static final String WINDOW_METER = "xmpp.overload.window";
    private static final Logger LOG = LoggerFactory.getLogger(OverloadReporter.class);
    private static final int SAMPLES_TO_BEGIN = 5;
    private static final int SAMPLES_TO_END = 10;

    /** @param hasProgress whether a commit has finished since the last sample. If none has, the log is unavailable rather than busy. */
    record Sample(int pausedSenders, String heaviestSender, int window, boolean hasProgress) {}

    private final MeterRegistry registry;
    private final Counter pauses;
    private final AtomicInteger overloaded = new AtomicInteger();
    private final AtomicInteger pausedSenders = new AtomicInteger();
    private final AtomicInteger window = new AtomicInteger();

    /** Rises with each busy sample, and falls with each other one. */
    private int level;

    private boolean hasBlamedHost;
    private boolean hasBlamedTraffic;

    OverloadReporter(MeterRegistry registry) {
        this.registry = registry;
        pauses = registry.counter("xmpp.overload.pauses");
        publish(OVERLOADED_METER, overloaded, registry);
        publish(SENDERS_METER, pausedSenders, registry);
        publish(WINDOW_METER, window, registry);
    }

    /** Replaces the gauge of a server that this node has run before. */
    private static void publish(String name, AtomicInteger value, MeterRegistry registry) {
        registry.find(name).gauges().forEach(registry::remove);
        Gauge.builder(name, value::get).register(registry);
    }

    /** Thread-safe. */
    void senderPaused() {
        pauses.increment();
    }

    /** Ends the report, because no more samples follow. */
    void close() {
        overloaded.set(0);
        pausedSenders.set(0);
    }

    /** Called about once a second, by one thread at a time. */
    void record(Sample sample) {
        pausedSenders.set(sample.pausedSenders());
        window.set(sample.window());
        if (sample.pausedSenders() == 0 || !sample.hasProgress()) {
            level = Math.max(0, level - 1);
            if (level == 0 && overloaded.getAndSet(0) == 1) {
                LOG.info("this node is no longer overloaded");
            }
        } else if (++level >= SAMPLES_TO_BEGIN) {
            level = SAMPLES_TO_END;
            if (overloaded.getAndSet(1) == 0) {
                hasBlamedHost = false;
                hasBlamedTraffic = false;
            }
            warn(sample);
        }
    }

    /** Logs each cause once per overload. */
    private void warn(Sample sample) {
        boolean isStarved = isStarved(registry);
        if (isStarved && !hasBlamedHost) {
            hasBlamedHost = true;
            LOG.warn(
                    "this node is slowing down {} senders because its host starves it; run \"xmpp alarms\" for the cause and the remedy",
                    sample.pausedSenders());
        } else if (!isStarved && !hasBlamedTraffic) {
            hasBlamedTraffic = true;
            LOG.warn(
                    "this node is overloaded: stanzas arrive faster than the cluster commits them; slowing down the"
                            + " heaviest senders ({} now, above all {}); unless \"xmpp alarms\" shows a starved node,"
                            + " reduce their traffic, or use faster processors or disks",
                    sample.pausedSenders(),
                    sample.heaviestSender());
        }
    }

    /** Returns whether the node is slowing down senders, for whatever cause. Thread-safe. */
    public static boolean isOverloaded(MeterRegistry registry) {
        return isSet(OVERLOADED_METER, registry);
    }

    /** Returns whether the node's host withholds resources from it. Thread-safe. */
    public static boolean isStarved(MeterRegistry registry) {
        return isSet(STARVED_METER, registry);
    }

    private static boolean isSet(String meter, MeterRegistry registry) {
        Gauge gauge = registry.find(meter).gauge();
        return gauge != null && gauge.value() > 0;
    }
}
