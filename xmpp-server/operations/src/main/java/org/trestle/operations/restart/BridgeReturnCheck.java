package org.trestle.operations.restart;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** Finds out what a restart has done to the call bridges of its node. A failed query never prevents the restart, but is reported. */
final class BridgeReturnCheck {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** An idle Whack bridge needs up to 95 s. */
    private static final Duration TIMEOUT_WITH_CALLS = Duration.ofMinutes(2);

    private static final Duration TIMEOUT_WITHOUT_CALLS = Duration.ofSeconds(15);

    private final RestartTarget node;
    private final ConsoleRequest request;

    /**
     * One address of a bridge, as it was before the drain.
     *
     * @param lastEnded when calls of it had last ended
     */
    private record Bridge(String name, String address, long calls, Instant lastEnded) {}

    private final List<Bridge> bridges = new ArrayList<>();
    private final Set<String> losses = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();

    BridgeReturnCheck(RestartTarget node, ConsoleRequest request) {
        this.node = node;
        this.request = request;
    }

    /** Notes the bridges that are connected to the node with this name, or that an earlier drain has cut off. */
    void beforeDrain(String nodeName) {
        try {
            List<String> unmoved = records(node.query("node status").get("unmoved")).stream()
                    .map(each -> String.valueOf(each.get("address")))
                    .toList();
            for (Map<?, ?> listed : records(node.query("xmpp callbridge list").get("callbridges"))) {
                String name = String.valueOf(listed.get("callbridge"));
                for (Map<?, ?> status : statuses(name)) {
                    String address = String.valueOf(status.get("address"));
                    if (list(status.get("connectedTo")).contains(nodeName) || unmoved.contains(address)) {
                        Instant lastEnded = records(status.get("endedCalls")).stream()
                                .map(BridgeReturnCheck::timeOf)
                                .max(Instant::compareTo)
                                .orElse(Instant.MIN);
                        bridges.add(new Bridge(name, address, number(status.get("calls")), lastEnded));
                    }
                }
            }
        } catch (ConsoleException unknown) {
            reportUnknown(unknown);
        }
    }

    /** Notes what the drain has found, which the node forgets in its restart. */
    void afterDrain() {
        try {
            Object unmoved = node.query("node status").get("unmoved");
            for (Map<?, ?> bridge : records(unmoved)) {
                if ("staying".equals(bridge.get("state"))) {
                    notes.add("The call bridge " + bridge.get("address") + " reaches no other node, so it had to wait"
                            + " for this one; give it a connector, a load balancer or floating addresses");
                } else if ("calls-ended".equals(bridge.get("state"))) {
                    losses.add("The call bridge " + bridge.get("description"));
                }
            }
            // The previous release reports nothing, and its drain waits for a bridge until its calls end.
            for (Bridge bridge : unmoved == null ? bridges : List.<Bridge>of()) {
                if (bridge.calls > 0 && !isConnected(status(bridge))) {
                    losses.add("The call bridge " + bridge.address + " had no connection after the drain, so "
                            + Plurals.count(bridge.calls, "call") + " may have ended");
                }
            }
        } catch (ConsoleException unknown) {
            reportUnknown(unknown);
        }
    }

    /** Waits for the bridges to connect again, to any node. */
    void afterRestart() throws ConsoleException {
        List<Bridge> awaited = new ArrayList<>(bridges);
        for (Duration waited = Duration.ZERO; !awaited.isEmpty(); waited = waited.plus(POLL_INTERVAL)) {
            for (Bridge bridge : List.copyOf(awaited)) {
                Duration timeout = bridge.calls > 0 ? TIMEOUT_WITH_CALLS : TIMEOUT_WITHOUT_CALLS;
                if (conclude(bridge, waited.compareTo(timeout) >= 0)) {
                    awaited.remove(bridge);
                } else if (waited.isZero()) {
                    request.progress("waiting up to " + timeout.toSeconds() + " s for " + bridge.address);
                }
            }
            if (!awaited.isEmpty()) {
                node.pause(POLL_INTERVAL);
            }
        }
    }

    /** Returns whether the wait for this bridge is over. */
    private boolean conclude(Bridge bridge, boolean isOverdue) {
        try {
            Map<?, ?> status = status(bridge);
            List<?> silent = list(status.get("unresponsive"));
            if (!isConnected(status) && !isOverdue) {
                return false;
            }
            String subject = "The call bridge " + bridge.address;
            if (!isConnected(status)) {
                losses.add(subject + " has not connected again; run \"xmpp callbridge status " + bridge.name + "\"");
            }
            long ended = records(status.get("endedCalls")).stream()
                    .filter(each -> timeOf(each).isAfter(bridge.lastEnded))
                    .mapToLong(each -> number(each.get("count")))
                    .sum();
            if (ended > 0) {
                losses.add(subject + " has lost " + Plurals.count(ended, "call") + "; \"xmpp log " + bridge.address
                        + "\" shows why");
            } else if (!silent.isEmpty() && bridge.calls > 0) {
                losses.add(subject + " may have lost calls, because these nodes did not answer: " + silent);
            }
            return true;
        } catch (ConsoleException unknown) {
            if (isOverdue) {
                reportUnknown(unknown);
            }
            return isOverdue;
        }
    }

    /** Returns whether every bridge is known to have returned with its calls. */
    boolean hasLostNothing() {
        return losses.isEmpty();
    }

    /** Returns the sentences for the result, each after a full stop. */
    String describe() {
        StringBuilder text = new StringBuilder();
        losses.forEach(each -> text.append(". ").append(each));
        notes.forEach(each -> text.append(". ").append(each));
        return text.toString();
    }

    private void reportUnknown(ConsoleException failure) {
        losses.add("The call bridges could not be checked: " + failure.getMessage());
    }

    private List<Map<?, ?>> statuses(String name) throws ConsoleException {
        return records(node.query("xmpp callbridge status " + name).get("bridges"));
    }

    private Map<?, ?> status(Bridge bridge) throws ConsoleException {
        return statuses(bridge.name).stream()
                .filter(each -> bridge.address.equals(each.get("address")))
                .findFirst()
                .orElse(Map.of());
    }

    private static long number(@Nullable Object value) {
        return value instanceof Number number ? number.longValue() : 0;
    }

    private static Instant timeOf(Map<?, ?> endedCalls) {
        return Instant.parse(String.valueOf(endedCalls.get("at")));
    }

    private static boolean isConnected(Map<?, ?> status) {
        return !list(status.get("connectedTo")).isEmpty();
    }

    private static List<?> list(@Nullable Object value) {
        return value instanceof List<?> list ? list : List.of();
    }

    private static List<Map<?, ?>> records(@Nullable Object value) {
        return list(value).stream()
                .<Map<?, ?>>map(each -> each instanceof Map<?, ?> fields ? fields : Map.of())
                .toList();
    }
}
