package org.trestle.xmpp.feature;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.xml.Element;

/**
 * The service discovery information of an entity or of one of its nodes (XEP-0030 3.1, XEP-0128).
 *
 * @param features the namespaces, sorted
 * @param forms the extended information, with a different FORM_TYPE in each form
 */
public record DiscoInfo(List<Identity> identities, Set<String> features, List<DataForm> forms) {
    public static final String INFO = "http://jabber.org/protocol/disco#info";

    /**
     * An identity, with a category and type from the XEP-0030 registry.
     *
     * @param name a human-readable name, or null
     */
    public record Identity(
            String category, String type, @Nullable String name) {}

    /** An item of an entity, which can be queried in turn (XEP-0030 4.1). */
    public record Item(
            String jid, @Nullable String node, @Nullable String name) {}

    public DiscoInfo {
        identities = List.copyOf(identities);
        features = new TreeSet<>(features);
        forms = List.copyOf(forms);
    }

    /** Returns the payload of a disco#info result. {@code node} is the queried node, or null. */
    public Element query(@Nullable String node) {
        Element.Builder query = Element.of("query", INFO).attribute("node", node);
        for (Identity identity : identities) {
            query.child(Element.of("identity", INFO)
                    .attribute("category", identity.category())
                    .attribute("type", identity.type())
                    .attribute("name", identity.name())
                    .build());
        }
        for (String namespace : features) {
            query.child(Element.of("feature", INFO).attribute("var", namespace).build());
        }
        forms.forEach(form -> query.child(form.element()));
        return query.build();
    }

    /** Creates the information without extended forms. */
    public DiscoInfo(Identity identity, Collection<String> features) {
        this(List.of(identity), new TreeSet<>(features), List.of());
    }
}
