package org.trestle.protocol.connector;

import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The attributes with which a connector asks for the lease of an address, in a component's handshake, in {@code <bind/>} or in
 * {@code <resume/>}. A cluster below feature level 8 ignores them.
 *
 * @param instance names the connector's process, for the operator
 * @param link names one stream of the connector's program
 * @param isRenewal whether the link has had the lease, so that it must not get a new one
 */
public record LeaseRequest(String instance, String link, boolean isRenewal) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    /** Returns null if the element with these attributes has no valid request. */
    public static @Nullable LeaseRequest read(Function<String, @Nullable String> attributes) {
        String instance = attributes.apply(ConnectorProtocol.INSTANCE_ATTRIBUTE);
        String link = attributes.apply(ConnectorProtocol.LINK_ATTRIBUTE);
        return instance != null && link != null && isName(instance) && isName(link)
                ? new LeaseRequest(instance, link, attributes.apply(ConnectorProtocol.LEASE_ATTRIBUTE) != null)
                : null;
    }

    /** Returns whether the text can name an instance or a link. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** Returns the attributes, each with a leading space. */
    public String xml() {
        return XmlWriter.attribute(ConnectorProtocol.INSTANCE_ATTRIBUTE, instance)
                + XmlWriter.attribute(ConnectorProtocol.LINK_ATTRIBUTE, link)
                + (isRenewal ? XmlWriter.attribute(ConnectorProtocol.LEASE_ATTRIBUTE, "1") : "");
    }
}
