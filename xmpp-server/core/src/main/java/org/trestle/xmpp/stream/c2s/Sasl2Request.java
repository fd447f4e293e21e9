package org.trestle.xmpp.stream.c2s;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.FastLogin;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** An {@code <authenticate/>} element (XEP-0388 2.3), with the requests that it carries inline. */
record Sasl2Request(Element element) {
    static final String NAMESPACE = "urn:xmpp:sasl:2";
    static final String BIND = "urn:xmpp:bind:0";
    static final String FAST = "urn:xmpp:fast:0";

    private static final String UPGRADE = "urn:xmpp:sasl:upgrade:0";

    /** Returns the {@code <authentication/>} stream feature that advertises SASL2. */
    static Element advertisement(
            List<String> mechanisms,
            List<String> fastMechanisms,
            List<String> bindFeatures,
            List<String> upgradeTasks) {
        Element.Builder features = Element.of("inline", BIND);
        Stream.concat(Stream.of(Namespaces.STREAM_MANAGEMENT), bindFeatures.stream())
                .forEach(name -> features.child(
                        Element.of("feature", BIND).attribute("var", name).build()));
        Element.Builder inline = Element.of("inline", NAMESPACE)
                .child(Element.of("sm", Namespaces.STREAM_MANAGEMENT).build())
                .child(Element.of("bind", BIND).child(features.build()).build());
        if (!fastMechanisms.isEmpty()) {
            Element.Builder fast = Element.of("fast", FAST);
            fastMechanisms.forEach(name -> fast.child("mechanism", name));
            inline.child(fast.build());
        }
        Element.Builder authentication = Element.of("authentication", NAMESPACE);
        mechanisms.forEach(name -> authentication.child("mechanism", name));
        upgradeTasks.forEach(name ->
                authentication.child(Element.of("upgrade", UPGRADE).text(name).build()));
        return authentication.child(inline.build()).build();
    }

    @Nullable
    Element initialResponse() {
        return element.child("initial-response", NAMESPACE);
    }

    @Nullable
    Element resume() {
        return element.child("resume", Namespaces.STREAM_MANAGEMENT);
    }

    @Nullable
    Element bind() {
        return element.child("bind", BIND);
    }

    /** Returns the names of the upgrade tasks that the client is willing to perform (XEP-0480). */
    List<String> upgradeTasks() {
        return element.children("upgrade", UPGRADE).stream()
                .map(child -> child.text().strip())
                .toList();
    }

    /** Returns the ID of the client installation, or null if the client has sent none. */
    @Nullable
    String userAgentId() {
        Element agent = element.child("user-agent", NAMESPACE);
        String id = agent == null ? null : agent.attribute("id");
        return id == null || id.isEmpty() ? null : id;
    }

    /**
     * Returns the FAST (XEP-0484) parameters of the request. Returns null if the client has sent no user agent ID,
     * because tokens are tied to that ID.
     */
    FastLogin.@Nullable Parameters fast() {
        String id = userAgentId();
        if (id == null) {
            return null;
        }
        Element agent = element.child("user-agent", NAMESPACE);
        String description = Stream.of(text(agent, "software"), text(agent, "device"))
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining(" on "));
        Element request = element.child("request-token", FAST);
        Element fast = element.child("fast", FAST);
        return new FastLogin.Parameters(
                id,
                description,
                request == null ? null : request.attribute("mechanism"),
                fast != null && StreamManagementFeature.isTrue(fast.attribute("invalidate")));
    }

    /** Returns the text of a child in its parent's namespace, or an empty string. */
    static String text(@Nullable Element parent, String name) {
        Element child = parent == null ? null : parent.child(name, parent.namespace());
        return child == null ? "" : child.text().strip();
    }
}
