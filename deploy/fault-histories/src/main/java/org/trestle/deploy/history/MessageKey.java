package org.trestle.deploy.history;

/** Identifies a message by its sender, the user or room that it addresses, and its sequence number for that pair. */
record MessageKey(String from, String to, String number) {

    /** Returns the message to which the event refers. The event must be a message event. */
    static MessageKey of(HistoryEvent event) {
        return switch (event.type()) {
            case SENDS, ACKED, RETURNED -> new MessageKey(event.actor(), event.argument(0), event.argument(1));
            case GETS, GETS_LATE -> new MessageKey(event.argument(0), event.actor(), event.argument(1));
            case HEARS, READS_UP -> new MessageKey(event.argument(1), event.argument(0), event.argument(2));
            case ARCHIVED -> new MessageKey(event.argument(0), event.argument(1), event.argument(2));
            default -> throw new IllegalArgumentException(event + " is not a message event");
        };
    }

    boolean isArchived() {
        return !number.startsWith(HistoryEvent.UNARCHIVED);
    }

    @Override
    public String toString() {
        return number + " from " + from + " to " + to;
    }
}
