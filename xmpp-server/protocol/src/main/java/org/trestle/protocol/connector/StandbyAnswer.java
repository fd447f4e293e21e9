package org.trestle.protocol.connector;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * A node's answer to a handshake that does not get the lease. The connector may repeat the handshake on the same stream.
 *
 * @param isInvited whether this instance gets the lease as soon as its {@link Readiness} suffices
 * @param pings the habit of the last active program
 */
public record StandbyAnswer(boolean isInvited, PingHabit pings) {
    public static final String ELEMENT = "standby";

    private static final String INVITED_ATTRIBUTE = "invited";

    public static StandbyAnswer read(Function<String, @Nullable String> attributes) {
        return new StandbyAnswer(
                Boolean.parseBoolean(attributes.apply(INVITED_ATTRIBUTE)),
                Objects.requireNonNullElse(
                        PingHabit.of(attributes.apply(ConnectorProtocol.PINGS_ATTRIBUTE)), PingHabit.IGNORES));
    }

    public String xml() {
        return Element.of(ELEMENT, ConnectorProtocol.NAMESPACE)
                .attribute(INVITED_ATTRIBUTE, Boolean.toString(isInvited))
                .attribute(ConnectorProtocol.PINGS_ATTRIBUTE, pings.label())
                .build()
                .toString();
    }
}
