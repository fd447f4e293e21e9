package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Checks the message archives (XEP-0313) that were read at the end of a fault test.
 *
 * <p>A direct message must appear exactly once in the archives of both its sender and its recipient, and a room message
 * exactly once in the room's archive. This applies to every message that the server acknowledged and did not return as
 * an error.
 *
 * <p>All nodes must list the same messages, with the same IDs and in the same order. Clients must have received the
 * messages with those IDs and in that order.
 */
final class ArchiveExactlyOnceRule extends HistoryRule {
    /** Identifies one reading of a message archive: the archive's owner, and the node through which it was read. */
    private record Listing(String owner, String node) {}

    private final Map<MessageKey, HistoryEvent> acknowledged = new LinkedHashMap<>();
    private final Set<MessageKey> returned = new HashSet<>();
    private final Set<String> rooms = new HashSet<>();
    private final List<HistoryEvent> deliveries = new ArrayList<>();
    private final Map<Listing, List<HistoryEvent>> incomplete = new HashMap<>();

    /** The first complete listing of each archive. */
    private final Map<String, List<HistoryEvent>> archives = new LinkedHashMap<>();

    private int listings;
    private long records;

    ArchiveExactlyOnceRule() {
        super(
                "an acknowledged message is in its archives once, with the same ID and order on every node and in delivery");
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case ACKED -> acknowledged.putIfAbsent(MessageKey.of(event), event);
            case RETURNED -> returned.add(MessageKey.of(event));
            case GETS, GETS_LATE -> deliveries.add(event);
            case HEARS, READS_UP -> {
                rooms.add(event.argument(0));
                deliveries.add(event);
            }
            case ARCHIVED ->
                incomplete
                        .computeIfAbsent(new Listing(event.actor(), event.node()), first -> new ArrayList<>())
                        .add(event);
            case ARCHIVE_ENDS -> {
                List<HistoryEvent> listed = incomplete.remove(new Listing(event.actor(), event.node()));
                completeListing(event, listed == null ? List.of() : listed);
            }
            default -> {}
        }
    }

    private void completeListing(HistoryEvent end, List<HistoryEvent> listed) {
        listings++;
        records += listed.size();
        List<HistoryEvent> first = archives.putIfAbsent(end.actor(), listed);
        if (first == null) {
            return;
        }
        int common = Math.min(first.size(), listed.size());
        for (int i = 0; i < common; i++) {
            if (!first.get(i).arguments().equals(listed.get(i).arguments())) {
                reportViolation("two nodes disagree about the archive of " + end.actor(), first.get(i), listed.get(i));
                return;
            }
        }
        if (first.size() != listed.size()) {
            HistoryEvent surplus = (first.size() > common ? first : listed).get(common);
            reportViolation("only one of two nodes has this message in the archive of " + end.actor(), surplus, end);
        }
    }

    @Override
    void end() {
        archives.forEach((owner, listed) -> {
            Map<MessageKey, HistoryEvent> byMessage = index(owner, listed);
            acknowledged.forEach((message, event) -> {
                boolean belongs =
                        message.to().equals(owner) || (message.from().equals(owner) && !rooms.contains(message.to()));
                if (belongs && message.isArchived() && !returned.contains(message) && !byMessage.containsKey(message)) {
                    reportViolation(message + " was acknowledged, and is not in the archive of " + owner, event);
                }
            });
            checkDeliveries(owner, byMessage);
        });
    }

    private Map<MessageKey, HistoryEvent> index(String owner, List<HistoryEvent> listed) {
        Map<MessageKey, HistoryEvent> byMessage = new HashMap<>();
        Map<String, HistoryEvent> byId = new HashMap<>();
        for (HistoryEvent record : listed) {
            HistoryEvent sameMessage = byMessage.putIfAbsent(MessageKey.of(record), record);
            HistoryEvent sameId = byId.putIfAbsent(record.argument(3), record);
            if (sameMessage != null) {
                reportViolation(MessageKey.of(record) + " is twice in the archive of " + owner, sameMessage, record);
            } else if (sameId != null) {
                reportViolation("two messages in the archive of " + owner + " have the same ID", sameId, record);
            }
        }
        return byMessage;
    }

    /**
     * Checks that the messages delivered to {@code owner} have the same IDs and order as in the archive. The order is
     * not checked for offline messages or room history, which may arrive late or repeatedly.
     */
    private void checkDeliveries(String owner, Map<MessageKey, HistoryEvent> byMessage) {
        Map<String, HistoryEvent> previous = new HashMap<>();
        for (HistoryEvent delivery : deliveries) {
            MessageKey message = MessageKey.of(delivery);
            if (!message.to().equals(owner) || !message.isArchived()) {
                continue;
            }
            HistoryEvent record = byMessage.get(message);
            if (record == null) {
                if (!acknowledged.containsKey(message) || returned.contains(message)) {
                    reportViolation(message + " was delivered, and is not in the archive of " + owner, delivery);
                }
            } else if (!delivery.argument(delivery.arguments().size() - 1).equals(record.argument(3))) {
                reportViolation(
                        message + " was delivered with another ID than it has in the archive", delivery, record);
            } else if (isLive(delivery)) {
                HistoryEvent before = previous.put(delivery.actor(), delivery);
                HistoryEvent earlier = before == null ? null : byMessage.get(MessageKey.of(before));
                if (before != null && earlier != null && earlier.line() > record.line()) {
                    reportViolation(
                            delivery.actor() + " received two messages in another order than the archive has them",
                            before,
                            delivery,
                            earlier,
                            record);
                }
            }
        }
    }

    private static boolean isLive(HistoryEvent delivery) {
        return delivery.type() == HistoryEvent.EventType.GETS || delivery.type() == HistoryEvent.EventType.HEARS;
    }

    /** Returns a sentence that states how much was checked. */
    String summary() {
        return String.format(
                Locale.ROOT,
                "%d archives were read in %d listings, with %,d records in total.",
                archives.size(),
                listings,
                records);
    }
}
