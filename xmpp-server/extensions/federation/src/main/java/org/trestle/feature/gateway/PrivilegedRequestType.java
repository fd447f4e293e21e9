package org.trestle.feature.gateway;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** The IQ requests that a gateway can be allowed to make on behalf of a user. */
enum PrivilegedRequestType {
    PUBSUB(GatewayPrivilege.PUBSUB, "http://jabber.org/protocol/pubsub", "both"),
    PUBSUB_OWNER(GatewayPrivilege.PUBSUB_OWNER, "http://jabber.org/protocol/pubsub#owner", "set"),
    UPLOAD(GatewayPrivilege.UPLOAD, Namespaces.HTTP_UPLOAD, "get");

    /**
     * The PEP nodes of bookmarks (XEP-0402) and read markers (XEP-0490). Access to all nodes would let a gateway replace a
     * user's encryption keys.
     */
    private static final List<String> NODES = List.of("urn:xmpp:bookmarks:1", "urn:xmpp:mds:displayed:0");

    /** The children of {@code pubsub} that accompany an operation, and need not name a node. */
    private static final Set<String> MODIFIERS = Set.of("publish-options", "configure");

    /** The options with which a node admits only its affiliated entities. */
    private static final Map<String, List<String>> PRIVATE_OPTIONS =
            Map.of("pubsub#access_model", List.of("whitelist"), "pubsub#publish_model", List.of("publishers"));

    private final GatewayPrivilege privilege;
    private final String namespace;
    private final String access;

    PrivilegedRequestType(GatewayPrivilege privilege, String namespace, String access) {
        this.privilege = privilege;
        this.namespace = namespace;
        this.access = access;
    }

    static @Nullable PrivilegedRequestType of(String namespace) {
        return Stream.of(values())
                .filter(each -> each.namespace.equals(namespace))
                .findFirst()
                .orElse(null);
    }

    GatewayPrivilege privilege() {
        return privilege;
    }

    String namespace() {
        return namespace;
    }

    /** Returns the allowed IQ types as XEP-0356 names them: {@code get}, {@code set} or {@code both}. */
    String access() {
        return access;
    }

    /** Returns why the privilege does not cover this request of {@code user}, or null if it does. */
    @Nullable
    String objection(Iq request, Element content, BareJid user, String gateway) {
        if (!access.equals("both") && !access.equals(request.typeText())) {
            return "the privilege " + privilege.text() + " covers only requests of the type " + access;
        }
        if (this == UPLOAD) {
            Jid service = DomainJid.of("upload." + user.domain());
            return service.equals(request.to()) ? null : "a slot for this user must be requested from " + service;
        }
        boolean covered = user.equals(request.to())
                && content.name().equals("pubsub")
                && content.children().stream().anyMatch(child -> child.attribute("node") != null)
                && content.children().stream().allMatch(PrivilegedRequestType::isCovered);
        return covered
                ? lastingGrant(content, gateway)
                : "the privilege " + privilege.text() + " covers only the user's own nodes "
                        + String.join(" and ", NODES);
    }

    private static boolean isCovered(Element operation) {
        String node = operation.attribute("node");
        return node == null ? MODIFIERS.contains(operation.name()) : NODES.contains(node);
    }

    /** Returns an objection if the request gives access that would outlast the gateway's privilege, and otherwise null. */
    private static @Nullable String lastingGrant(Element pubsub, String gateway) {
        for (Element operation : pubsub.children()) {
            for (Element entry : operation.children()) {
                if (entry.name().equals("affiliation") && !isDelegable(entry, gateway)) {
                    return "a component may change only the affiliations of addresses at " + gateway
                            + ", and may appoint no owner";
                }
                DataForm form = entry.is("x", DataForm.NAMESPACE) ? DataForm.read(entry) : null;
                if (form != null && form.fields().stream().anyMatch(PrivilegedRequestType::opensNode)) {
                    return "a component may set only the access model whitelist and the publish model publishers";
                }
            }
        }
        return null;
    }

    private static boolean isDelegable(Element affiliation, String gateway) {
        Jid holder = Jid.parse(Objects.requireNonNullElse(affiliation.attribute("jid"), ""));
        return holder != null
                && holder.domain().equals(gateway)
                && !"owner".equals(affiliation.attribute("affiliation"));
    }

    private static boolean opensNode(Field option) {
        return !PRIVATE_OPTIONS.getOrDefault(option.var(), option.values()).equals(option.values());
    }
}
