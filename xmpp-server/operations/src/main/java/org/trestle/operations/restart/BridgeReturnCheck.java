package org.trestle.operations.restart;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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

    /** The number of each bridge's calls before the drain, by its name. */
    private final Map<String, Long> calls = new TreeMap<>();

    private final Set<String> losses = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();

    /** When calls of each bridge had last ended before the drain. */
    private final Map<String, Instant> lastEnded = new TreeMap<>();

    BridgeReturnCheck(RestartTarget node, ConsoleRequest request) {
        this.node = node;
        this.request = request;
    }

    /** Notes the bridges that are connected to the node with this name, or that an earlier drain has cut off. */
    void beforeDrain(String nodeName) {
        try {
            List<String> unmoved = records(node.query("node status").get("unmoved")).stream()
                    .map(each -> each.get("address") + ".")
                    .toList();
            for (Map<?, ?> bridge : records(node.query("xmpp callbridge list").get("callbridges"))) {
                String name = String.valueOf(bridge.get("callbridge"));
                if (list(bridge.get("connectedTo")).contains(nodeName)
                        || unmoved.stream().anyMatch(address -> address.startsWith(name + "."))) {
                    Map<String, @Nullable Object> status = status(name);
                    calls.put(name, status.get("calls") instanceof Number count ? count.longValue() : 0L);
                    records(status.get("endedCalls")).stream()
                            .map(BridgeReturnCheck::timeOf)
                            .max(Instant::compareTo)
                            .ifPresent(at -> lastEnded.put(name, at));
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
            // The previous release reports nothing, and its drain waits for a bridge until the calls of that bridge
            // end.
            for (String name : unmoved == null ? calls.keySet() : Set.<String>of()) {
                if (hasCalls(name) && !isConnected(status(name))) {
                    losses.add("The call bridge " + name + " had no connection after the drain, so "
                            + Plurals.count(calls.getOrDefault(name, 0L), "call") + " may have ended");
                }
            }
        } catch (ConsoleException unknown) {
            reportUnknown(unknown);
        }
    }

    /** Waits for the bridges to connect again, to any node. */
    void afterRestart() throws ConsoleException {
        List<String> awaited = new ArrayList<>(calls.keySet());
        for (Duration waited = Duration.ZERO; !awaited.isEmpty(); waited = waited.plus(POLL_INTERVAL)) {
            for (String name : List.copyOf(awaited)) {
                Duration timeout = hasCalls(name) ? TIMEOUT_WITH_CALLS : TIMEOUT_WITHOUT_CALLS;
                if (conclude(name, waited.compareTo(timeout) >= 0)) {
                    awaited.remove(name);
                } else if (waited.isZero()) {
                    request.progress("waiting up to " + timeout.toSeconds() + " s for the call bridge " + name);
                }
            }
            if (!awaited.isEmpty()) {
                node.pause(POLL_INTERVAL);
            }
        }
    }

    /** Returns whether the wait for this bridge is over. */
    private boolean conclude(String name, boolean isOverdue) {
        try {
            Map<String, @Nullable Object> status = status(name);
            if (!isConnected(status) && !isOverdue) {
                return false;
            }
            if (!isConnected(status)) {
                losses.add("The call bridge " + name + " has not connected again; run \"xmpp callbridge status " + name
                        + "\"");
            }
            long ended = records(status.get("endedCalls")).stream()
                    .filter(each -> timeOf(each).isAfter(lastEnded.getOrDefault(name, Instant.MIN)))
                    .mapToLong(each -> each.get("count") instanceof Number count ? count.longValue() : 1)
                    .sum();
            if (ended > 0) {
                losses.add("The call bridge " + name + " has lost " + Plurals.count(ended, "call") + "; \"xmpp log "
                        + name + "\" shows why");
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

    private boolean hasCalls(String name) {
        return calls.getOrDefault(name, 0L) > 0;
    }

    private Map<String, @Nullable Object> status(String name) throws ConsoleException {
        return node.query("xmpp callbridge status " + name);
    }

    private static Instant timeOf(Map<?, ?> endedCalls) {
        return Instant.parse(String.valueOf(endedCalls.get("at")));
    }

    private static boolean isConnected(Map<String, @Nullable Object> status) {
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
