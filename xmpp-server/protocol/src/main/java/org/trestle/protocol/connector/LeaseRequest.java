package org.trestle.protocol.connector;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The attributes with which a connector asks for the lease of an address, in a component's handshake, in {@code <bind/>} or in
 * {@code <resume/>}.
 *
 * @param instance names the connector's process, for the operator
 * @param link names one stream of the connector's program
 * @param isRenewal whether the link has had the lease, so that it must not get a new one
 * @param wasIsolated whether the connector has just been cut off from all nodes, so that it must not displace a holder
 */
public record LeaseRequest(String instance, String link, boolean isRenewal, boolean wasIsolated, Readiness readiness) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    private static final String ISOLATED_ATTRIBUTE = "isolated";
    private static final String READINESS_ATTRIBUTE = "readiness";

    /** Returns null if the element with these attributes has no valid request. */
    public static @Nullable LeaseRequest read(Function<String, @Nullable String> attributes) {
        String instance = attributes.apply(ConnectorProtocol.INSTANCE_ATTRIBUTE);
        String link = attributes.apply(ConnectorProtocol.LINK_ATTRIBUTE);
        Readiness readiness = Readiness.read(attributes.apply(READINESS_ATTRIBUTE));
        return instance != null && link != null && readiness != null && isName(instance) && isName(link)
                ? new LeaseRequest(
                        instance,
                        link,
                        attributes.apply(ConnectorProtocol.LEASE_ATTRIBUTE) != null,
                        attributes.apply(ISOLATED_ATTRIBUTE) != null,
                        readiness)
                : null;
    }

    /** Returns whether the text can name an instance or a link. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    public Map<String, String> attributes() {
        Map<String, String> all = new LinkedHashMap<>();
        all.put(ConnectorProtocol.INSTANCE_ATTRIBUTE, instance);
        all.put(ConnectorProtocol.LINK_ATTRIBUTE, link);
        if (isRenewal) {
            all.put(ConnectorProtocol.LEASE_ATTRIBUTE, "1");
        }
        if (wasIsolated) {
            all.put(ISOLATED_ATTRIBUTE, "1");
        }
        all.put(READINESS_ATTRIBUTE, readiness.label());
        return all;
    }

    /** Returns the attributes, each with a leading space. */
    public String xml() {
        return attributes().entrySet().stream()
                .map(each -> XmlWriter.attribute(each.getKey(), each.getValue()))
                .collect(Collectors.joining());
    }
}
