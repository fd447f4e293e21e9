package org.trestle.xmpp.feature;

/**
 * A specification that a feature implements.
 *
 * @param number its usual citation, such as {@code XEP-0199}
 * @param title its title
 * @param version the version that the code implements
 * @param state how much of it is implemented
 * @param since the first release that implements it
 */
public record ImplementedSpecification(String number, String title, String version, State state, String since) {

    /** How much of a document is implemented. */
    public enum State {
        /** All parts of the specification that apply to a server are implemented. */
        COMPLETE,
        /** Only a part of the specification is implemented. The feature's Javadoc says which part. */
        PARTIAL
    }

    /** Describes a complete implementation that is new in the upcoming release. */
    public ImplementedSpecification(String number, String title, String version) {
        this(number, title, version, State.COMPLETE, "0.1");
    }
}
