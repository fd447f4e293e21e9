package org.trestle.deploy.bench.pause;

/** The ways by which unmodified peers reach the nodes when {@link ClientPauseBench} measures their pauses. */
public enum ClientSetup {
    DNS("with only DNS records"),
    HAPROXY("behind HAProxy"),
    EDGE("behind an edge"),
    FLOATING("with floating addresses");

    private final String phrase;

    ClientSetup(String phrase) {
        this.phrase = phrase;
    }

    public String powerLossTitle() {
        return "Power loss " + phrase;
    }

    public String crashTitle() {
        return "Crash " + phrase;
    }

    /** Returns the unit of the rows with a peer's pauses. */
    public static String pauseOf(String peer) {
        return peer + "'s pause in seconds";
    }
}
