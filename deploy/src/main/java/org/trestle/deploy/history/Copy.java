package org.trestle.deploy.history;

/** A message and one of its recipients. A room message has several recipients. */
record Copy(Letter letter, String reader) {
    static Copy of(Event arrival) {
        return new Copy(Letter.of(arrival), arrival.who());
    }
}
