package org.trestle.deploy.history;

/** Identifies a message by its sender, the user or room that it addresses, and its sequence number for that pair. */
record Letter(String from, String to, String number) {

    /** Returns the message to which the event refers. The event must be a message event. */
    static Letter of(Event event) {
        return switch (event.what()) {
            case SENDS, ACKED, RETURNED -> new Letter(event.who(), event.word(0), event.word(1));
            case GETS, GETS_LATE -> new Letter(event.word(0), event.who(), event.word(1));
            case HEARS, READS_UP -> new Letter(event.word(1), event.word(0), event.word(2));
            default -> throw new IllegalArgumentException(event + " is about no message");
        };
    }

    @Override
    public String toString() {
        return number + " from " + from + " to " + to;
    }
}
