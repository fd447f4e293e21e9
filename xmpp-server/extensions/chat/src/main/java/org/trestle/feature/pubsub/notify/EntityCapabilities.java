package org.trestle.feature.pubsub.notify;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.feature.pubsub.model.NotificationInterests;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.feature.DiscoInfo;

/**
 * The capabilities that an entity announces in its presence (XEP-0115 4).
 *
 * @param algorithm empty in the legacy format, which cannot be verified
 */
record EntityCapabilities(String algorithm, String node, String ver) {
    private static final String NAMESPACE = "http://jabber.org/protocol/caps";
    private static final String NOTIFY = "+notify";
    private static final int MAX_ATTRIBUTE_CHARS = 256;

    /** The maximum length of a {@link #key}. */
    static final int MAX_KEY_CHARS = MAX_ATTRIBUTE_CHARS + 8;

    private static final Map<String, String> DIGESTS =
            Map.of("sha-1", "SHA-1", "sha-256", "SHA-256", "sha-384", "SHA-384", "sha-512", "SHA-512");

    private static final Comparator<String> OCTETS =
            Comparator.comparing(text -> text.getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

    /** Returns the capabilities in a presence, or null if it has none or they are malformed. */
    static @Nullable EntityCapabilities of(Presence presence) {
        Element element = presence.child("c", NAMESPACE);
        String node = element == null ? null : element.attribute("node");
        String ver = element == null ? null : element.attribute("ver");
        if (element == null
                || node == null
                || ver == null
                || Math.max(node.length(), ver.length()) > MAX_ATTRIBUTE_CHARS) {
            return null;
        }
        String algorithm = element.attribute("hash");
        return new EntityCapabilities(algorithm != null && DIGESTS.containsKey(algorithm) ? algorithm : "", node, ver);
    }

    /**
     * Returns the cache key of these capabilities: the hash algorithm and the verification string. It omits the node,
     * which only names the client software.
     */
    String key() {
        return algorithm + ":" + ver;
    }

    /** Returns the child of the IQ that asks for these capabilities (XEP-0115 6.2). */
    Element query() {
        return Element.of("query", DiscoInfo.INFO)
                .attribute("node", node + "#" + ver)
                .build();
    }

    /** Returns the PEP nodes for which a disco#info result requests notifications with "+notify" features. */
    static NotificationInterests interests(Element info) {
        return NotificationInterests.of(features(info).stream()
                .filter(feature -> feature.endsWith(NOTIFY))
                .map(feature -> feature.substring(0, feature.length() - NOTIFY.length()))
                .toList());
    }

    private static List<String> features(Element info) {
        return info.children("feature", DiscoInfo.INFO).stream()
                .map(feature -> attribute(feature, "var"))
                .toList();
    }

    /**
     * Returns whether a disco#info result hashes to this {@link #key}, so that it may be used for other entities
     * (XEP-0115 5.4).
     *
     * <p>Different results can have the same verification string, because that string neither escapes its separator nor
     * marks its sections. A result is therefore rejected if any part contains the separator, or if an identity or form
     * value ends in "+notify". Otherwise one client could poison the cache and suppress the PEP notifications of all
     * clients with the same capabilities.
     */
    static boolean verifies(String key, Element info) {
        int colon = key.indexOf(':');
        String digest = colon < 0 ? null : DIGESTS.get(key.substring(0, colon));
        List<String> identities = identities(info);
        List<String> features = features(info).stream().sorted(OCTETS).toList();
        List<String> forms = formParts(info);
        if (digest == null || forms == null || hasDuplicates(identities) || hasDuplicates(features)) {
            return false;
        }
        List<String> parts =
                Stream.of(identities, features, forms).flatMap(List::stream).toList();
        if (parts.stream().anyMatch(part -> part.contains("<"))
                || Stream.concat(identities.stream(), forms.stream()).anyMatch(part -> part.endsWith(NOTIFY))) {
            return false;
        }
        byte[] text = parts.stream()
                .map(part -> part + "<")
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.UTF_8);
        return Base64.getEncoder()
                .encodeToString(Digests.of(digest).digest(text))
                .equals(key.substring(colon + 1));
    }

    private static List<String> identities(Element info) {
        return info.children("identity", DiscoInfo.INFO).stream()
                .map(identity -> List.of(
                        attribute(identity, "category"),
                        attribute(identity, "type"),
                        Objects.requireNonNullElse(identity.attribute("lang", Namespaces.XML), ""),
                        attribute(identity, "name")))
                .sorted((one, other) ->
                        Arrays.compare(one.toArray(String[]::new), other.toArray(String[]::new), OCTETS))
                .map(parts -> String.join("/", parts))
                .toList();
    }

    /**
     * Returns the strings that the data forms of a disco#info result contribute to the verification string (XEP-0115
     * 5.1), in sorted order. Returns null if a form is invalid or two forms have the same FORM_TYPE.
     */
    private static @Nullable List<String> formParts(Element info) {
        Map<String, DataForm> forms = new TreeMap<>(OCTETS);
        for (Element element : info.children("x", DataForm.NAMESPACE)) {
            DataForm form = DataForm.read(element);
            if (form == null || (form.formType() != null && forms.put(form.formType(), form) != null)) {
                return null;
            }
        }
        List<String> parts = new ArrayList<>();
        forms.forEach((type, form) -> {
            parts.add(type);
            form.fields().stream()
                    .filter(field -> !field.var().equals(DataForm.FORM_TYPE))
                    .sorted(Comparator.comparing(Field::var, OCTETS))
                    .forEach(field -> {
                        parts.add(field.var());
                        parts.addAll(field.values().stream().sorted(OCTETS).toList());
                    });
        });
        return parts;
    }

    private static boolean hasDuplicates(List<String> parts) {
        return new HashSet<>(parts).size() < parts.size();
    }

    private static String attribute(Element element, String name) {
        return Objects.requireNonNullElse(element.attribute(name), "");
    }
}
