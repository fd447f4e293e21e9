package org.trestle.feature.caps;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.DiscoNodeProvider;
import org.trestle.xmpp.feature.DiscoRegistry;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Implements XEP-0115 for the server. The server announces its capabilities as a stream feature after authentication
 * (section 6.3), and answers disco#info queries for the node that contains their hash (section 6.2). The capabilities
 * in clients' presence are passed on unchanged.
 */
public final class CapsFeature implements Feature {
    static final String NAMESPACE = "http://jabber.org/protocol/caps";

    /** Identifies this software. It is not a resolvable address. */
    static final String NODE = "urn:trestle:xmpp-server";

    /**
     * The server's disco#info with its cached capabilities hash. The disco#info rarely changes, mainly when the
     * operator changes the contact addresses.
     */
    private record Hashed(DiscoInfo description, String ver) {}

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0115", "Entity Capabilities", "1.6.0");
    }

    @Override
    public void install(FeatureContext context) {
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        Supplier<String> ver = hashed(context.discovery());
        context.advertise(
                FeatureContext.Stage.AFTER_LOGIN,
                () -> Element.of("c", NAMESPACE)
                        .attribute("hash", "sha-1")
                        .attribute("node", NODE)
                        .attribute("ver", ver.get())
                        .build());
        context.discovery().nodes(new DiscoNodeProvider() {
            @Override
            public @Nullable DiscoInfo description(String node, IqRequest request) {
                return node.equals(NODE + "#" + ver.get()) ? context.discovery().server() : null;
            }

            @Override
            public @Nullable List<DiscoInfo.Item> items(String node, IqRequest request) {
                return node.equals(NODE + "#" + ver.get()) ? List.of() : null;
            }
        });
    }

    private static Supplier<String> hashed(DiscoRegistry discovery) {
        return new Supplier<>() {
            private volatile @Nullable Hashed last;

            @Override
            public String get() {
                DiscoInfo now = discovery.server();
                Hashed known = last;
                if (known == null || !known.description.equals(now)) {
                    known = new Hashed(now, CapsVerificationString.of(now));
                    last = known;
                }
                return known.ver;
            }
        };
    }
}
