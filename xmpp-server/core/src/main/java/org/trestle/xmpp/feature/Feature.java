package org.trestle.xmpp.feature;

import java.util.List;

/** A function of the server other than stanza routing: one XEP, or one part of an RFC. */
public interface Feature {

    /** Identifies the specification, for the list of supported protocols. */
    ImplementedSpecification info();

    /**
     * Returns all specifications that the feature implements. Most features implement one; a feature lists several if
     * they share one implementation.
     */
    default List<ImplementedSpecification> implemented() {
        return List.of(info());
    }

    /** Registers the feature's handlers. Called once, before the first stanza. */
    void install(FeatureContext context);
}
