package org.trestle.feature.pubsub.model;

import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Creates the errors of XEP-0060, most of which have an application-specific condition. */
public final class PubSubErrors {
    private PubSubErrors() {}

    /** Creates an error with the condition's usual type and the pubsub condition {@code specific}. */
    public static StanzaErrorException of(Condition condition, String specific, String text) {
        return of(condition, Element.of(specific, PubSubNamespaces.ERRORS).build(), text);
    }

    private static StanzaErrorException of(Condition condition, Element specific, String text) {
        return new StanzaErrorException(
                new StanzaError(StanzaError.of(condition).type(), condition, text, specific));
    }

    public static StanzaErrorException unsupported(String feature) {
        return of(
                Condition.FEATURE_NOT_IMPLEMENTED,
                Element.of("unsupported", PubSubNamespaces.ERRORS)
                        .attribute("feature", feature)
                        .build(),
                "the feature " + feature + " is not available here");
    }

    public static StanzaErrorException noSuchNode() {
        return new StanzaErrorException(Condition.ITEM_NOT_FOUND, "this node does not exist");
    }

    public static StanzaErrorException forbidden(String text) {
        return new StanzaErrorException(Condition.FORBIDDEN, text);
    }

    public static StanzaErrorException badRequest(String text) {
        return new StanzaErrorException(Condition.BAD_REQUEST, text);
    }

    /**
     * Returns the error for a request that would exceed a quota. The error is permanent, because repeating the request
     * does not help.
     */
    public static StanzaErrorException overQuota(String text) {
        return new StanzaErrorException(Condition.POLICY_VIOLATION, text);
    }
}
