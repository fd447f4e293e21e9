package org.trestle.deploy.bench.paired;

import java.util.Locale;

/** The kinds of traffic in a comparison. The cheaper ones run at higher rates. */
enum PairedLoad {
    CHAT("Archived chat", 1),
    ROOMS("Rooms of three", 0.75),
    BRIDGE_MESSAGE("A bridge's message", 3),
    BRIDGE_REQUEST("A request to a bridge", 1.5),
    LARGE_REQUEST("A request of 10 KiB to a bridge", 1),
    CONNECTOR_MESSAGE("A message through a connector", 2),
    CONNECTOR_REQUEST("A request through a connector", 1);

    final String title;
    private final double rateFactor;

    PairedLoad(String title, double rateFactor) {
        this.title = title;
        this.rateFactor = rateFactor;
    }

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    int rate(int chatRate) {
        return (int) Math.ceil(chatRate * rateFactor);
    }

    boolean usesConnector() {
        return this == CONNECTOR_MESSAGE || this == CONNECTOR_REQUEST;
    }
}
