package org.trestle.protocol.connector;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/** What a connector knows about its program. It reports each change in an IQ to the server, and leases store these names. */
public enum ProgramState {
    /** The connector has not reported yet. */
    UNKNOWN,
    /** The program is expected to answer pings, and has not reacted since the start of its session. */
    STARTING,
    WORKING,
    UNRESPONSIVE;

    public static final String ELEMENT = "program";

    /**
     * Returns the content of the report for this link.
     *
     * @param pings null while that is not known
     * @param isStopping see {@link ConnectorProtocol#STOPPING_ATTRIBUTE}
     */
    public Element report(String link, @Nullable PingHabit pings, boolean isStopping) {
        Element.Builder report = Element.of(ELEMENT, ConnectorProtocol.NAMESPACE)
                .attribute(ConnectorProtocol.LINK_ATTRIBUTE, link)
                .attribute("state", label())
                .attribute(ConnectorProtocol.STOPPING_ATTRIBUTE, isStopping ? "1" : null);
        if (pings != null) {
            report.attribute(ConnectorProtocol.PINGS_ATTRIBUTE, pings.label());
        }
        return report.build();
    }

    /** Returns the state in a report, or null if it has no valid one. */
    public static @Nullable ProgramState read(Element report) {
        return Stream.of(values())
                .filter(each -> each.label().equals(report.attribute("state")))
                .findAny()
                .orElse(null);
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
