package org.trestle.deploy.history;

/** A message and one of its recipients. A room message has several recipients. */
record MessageDelivery(MessageKey message, String recipient) {
    static MessageDelivery of(HistoryEvent arrival) {
        return new MessageDelivery(MessageKey.of(arrival), arrival.actor());
    }
}
