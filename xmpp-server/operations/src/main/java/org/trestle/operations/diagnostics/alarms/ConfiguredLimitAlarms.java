package org.trestle.operations.diagnostics.alarms;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.LimitedRate;
import org.trestle.protocol.call.BridgeRates;

/**
 * Raises an alarm for each option whose limit has recently refused clients. It covers every declared rate, and the
 * counts that many people behind one address share; {@link ResourceBudgetAlarms} covers the totals of the node.
 */
public final class ConfiguredLimitAlarms implements AlarmTracker.Source {
    public static final String LIMIT_REACHED = "limitReached";

    private static final Duration REFUSAL_WINDOW = Duration.ofMinutes(5);

    /**
     * @param refused a noun phrase that completes "has refused ..."
     * @param meters the counters whose {@code tag} has the {@code value} for refusals by this limit
     */
    private record Limit(String option, String refused, List<String> meters, String tag, String value) {
        long refusals(MeterIndex index) {
            return meters.stream()
                    .mapToLong(name -> index.sum(name, tag, value))
                    .sum();
        }
    }

    private static final List<Limit> LIMITS = List.of(
            new Limit(
                    "trestle.limits.unauthenticated-per-address",
                    "connections from an address with too many logins in progress, or a quarter of what the port and the heap allow",
                    List.of("xmpp.stream", "shared.connections", "web.events"),
                    "event",
                    "refused-per-address"),
            new Limit(
                    "trestle.limits.anonymous-sessions-per-address",
                    "anonymous sessions of an address that has too many, or a quarter of what the heap allows",
                    List.of("xmpp.sessions.refused"),
                    "limit",
                    "anonymous-address"),
            new Limit(
                    "trestle.turn.limits.connections-per-address",
                    "relay connections from an address with too many, or half of what the heap allows",
                    List.of("turn.sockets"),
                    "event",
                    "refused-per-address"),
            new Limit(
                    "trestle.turn.quotas.allocations-per-address",
                    "relay allocations of an address with too many",
                    List.of("turn.refused"),
                    "cause",
                    "address-quota"),
            new Limit(
                    "trestle.turn.quotas.allocations-per-user",
                    "relay allocations of a user with too many",
                    List.of("turn.refused"),
                    "cause",
                    "user-quota"),
            new Limit(
                    "trestle.turn.quotas.allocations",
                    "relay allocations beyond the total, or beyond the share of guests, anonymous users or accounts",
                    List.of("turn.refused"),
                    "cause",
                    "total-quota"),
            new Limit(
                    "trestle.turn.relay-ports",
                    "relay allocations for lack of a free port",
                    List.of("turn.refused"),
                    "cause",
                    "no-ports"));

    private final String node;
    private final List<LimitedRate> rates;
    private final ToLongFunction<LimitedRate> quotas;
    private final MeterRegistry registry;
    private final RecentRefusals<String> refusals;

    /**
     * Also publishes the refusals of the rates as metrics.
     *
     * @param node the name of this node
     * @param quotas returns the current value of a rate that a command sets, and a constant for any other
     */
    public ConfiguredLimitAlarms(
            String node,
            List<LimitedRate> rates,
            ToLongFunction<LimitedRate> quotas,
            MeterRegistry registry,
            LongSupplier nanos) {
        this.quotas = quotas;
        this.node = node;
        this.rates = rates;
        rates.forEach(rate -> rate.publish(registry));
        this.registry = registry;
        this.refusals = new RecentRefusals<>(REFUSAL_WINDOW, nanos);
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        MeterIndex meters = new MeterIndex(registry);
        for (Limit limit : LIMITS) {
            if (refusals.hasGrown(limit.option(), limit.refusals(meters))) {
                alarms.add(alarm(limit.option(), limit.refused(), raiseOption(limit.option())));
            }
        }
        for (LimitedRate rate : rates) {
            if (rate.raisesAlarm()
                    && refusals.hasGrown(
                            rate.id(),
                            meters.sum(LimitedRate.REFUSED_METER, LimitedRate.TAG, rate.id()),
                            quotas.applyAsLong(rate))) {
                alarms.add(alarm(rate));
            }
        }
        return alarms;
    }

    private Alarm alarm(LimitedRate rate) {
        String refused = "requests (" + rate.summary() + ")";
        if (BridgeRates.ALL.contains(rate)) {
            return alarm(
                    rate.setting(),
                    refused,
                    "raise " + rate.setting() + " in the call bridge's file and restart the bridge");
        }
        return rate.setting().startsWith("trestle.")
                ? alarm(rate.setting(), refused, raiseOption(rate.setting()))
                : alarm(rate.id(), refused, "raise the quota with " + rate.setting());
    }

    private Alarm alarm(String limit, String refused, String remedy) {
        return new Alarm(
                LIMIT_REACHED,
                node + "/" + limit,
                "error",
                node + ": in the last " + REFUSAL_WINDOW.toMinutes() + " minutes, the limit " + limit + " has refused "
                        + refused,
                "if the clients are legitimate, " + remedy + "; otherwise block their address in a firewall");
    }

    private static String raiseOption(String option) {
        return "raise " + option + " and restart the nodes one at a time";
    }
}
