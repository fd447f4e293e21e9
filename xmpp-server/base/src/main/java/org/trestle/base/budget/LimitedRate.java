package org.trestle.base.budget;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A rate that a {@link KeyedRateLimiter} limits. Each is a constant of the class that applies it, and counts the refusals
 * of all its limiters in this process. Thread-safe.
 */
public final class LimitedRate implements Limit {
    public static final String REFUSED_METER = "rate.refused";
    public static final String TAG = "rate";

    private final String id;
    private final RateLimit defaultLimit;
    private final String description;
    private final String refusal;
    private final @Nullable String otherSetting;
    private final boolean raisesAlarm;
    private final LongAdder refusals = new LongAdder();

    /**
     * @param id names the option and the metric, so it never changes after a release
     * @param description what is counted, and for whom
     * @param refusal what happens at the limit
     */
    public LimitedRate(String id, RateLimit defaultLimit, String description, String refusal) {
        this(id, defaultLimit, description, refusal, null, true);
    }

    private LimitedRate(
            String id,
            RateLimit defaultLimit,
            String description,
            String refusal,
            @Nullable String otherSetting,
            boolean raisesAlarm) {
        this.id = id;
        this.defaultLimit = defaultLimit;
        this.description = description;
        this.refusal = refusal;
        this.otherSetting = otherSetting;
        this.raisesAlarm = raisesAlarm;
    }

    /** Returns this rate with an existing {@linkplain #setting setting} in place of a generated option. */
    public LimitedRate setBy(String setting) {
        return new LimitedRate(id, defaultLimit, description, refusal, setting, raisesAlarm);
    }

    /** Returns this rate without an alarm, for a limit that refuses no request that could succeed. */
    public LimitedRate withoutAlarm() {
        return new LimitedRate(id, defaultLimit, description, refusal, otherSetting, false);
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public String setting() {
        return otherSetting == null ? LimitOverrides.RATES_SECTION + "." + id : otherSetting;
    }

    @Override
    public boolean hasGeneratedOption() {
        return otherSetting == null;
    }

    public RateLimit defaultLimit() {
        return defaultLimit;
    }

    /** Returns the value of the generated option, or the default. */
    public RateLimit limit() {
        return LimitOverrides.installed().rates().getOrDefault(id, defaultLimit);
    }

    public String description() {
        return description;
    }

    /** Returns the first sentence of the description, without its period. */
    public String summary() {
        return description.split("\\.( |$)", 2)[0];
    }

    public String refusal() {
        return refusal;
    }

    public boolean raisesAlarm() {
        return raisesAlarm;
    }

    /** Records a refusal that the caller has decided. {@link KeyedRateLimiter#tryAcquire} records its own. */
    public void recordRefusal() {
        refusals.increment();
    }

    public long refusals() {
        return refusals.sum();
    }

    /** Publishes the number of refusals from now on. */
    public void publish(MeterRegistry registry) {
        long earlier = refusals();
        FunctionCounter.builder(REFUSED_METER, this, rate -> rate.refusals() - earlier)
                .tag(TAG, id)
                .register(registry);
    }

    @Override
    public String toString() {
        return id;
    }
}
