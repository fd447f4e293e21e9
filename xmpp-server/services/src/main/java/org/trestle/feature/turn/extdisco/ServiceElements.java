package org.trestle.feature.turn.extdisco;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Login;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Offer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;

/** Builds the XML element that describes an external service. */
final class ServiceElements {
    private static final String STUN = "stun";

    private ServiceElements() {}

    /** Returns whether the service requires credentials. */
    static boolean restricted(Service service) {
        return !service.type().equals(STUN);
    }

    /**
     * Returns a {@code <service/>} element.
     *
     * @param login the credentials; with null, the element only states that credentials are required
     * @param action the action of a push, or null
     */
    static Element element(Service service, @Nullable Login login, @Nullable String action) {
        return element(service, "", login, action);
    }

    /** Returns the element of a service in a list. Its site lets a client choose relays that do not fail together. */
    static Element element(Offer offer, @Nullable Login login) {
        return element(offer.service(), offer.site(), login, null);
    }

    private static Element element(Service service, String site, @Nullable Login login, @Nullable String action) {
        Element.Builder element = Element.of("service", ExtDiscoFeature.NAMESPACE)
                .attribute("action", action)
                .attribute("host", service.host())
                .attribute("port", Integer.toString(service.port()))
                .attribute("site", site.isEmpty() ? null : site)
                .attribute("transport", service.transport())
                .attribute("type", service.type());
        if (!restricted(service) || "delete".equals(action)) {
            return element.build();
        }
        element.attribute("restricted", "true");
        if (login != null) {
            Instant expires = login.expires();
            element.attribute("username", login.username())
                    .attribute("password", login.password())
                    .attribute("expires", expires == null ? null : DateTimeFormatter.ISO_INSTANT.format(expires));
        }
        return element.build();
    }
}
