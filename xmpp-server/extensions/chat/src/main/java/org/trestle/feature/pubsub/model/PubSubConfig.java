package org.trestle.feature.pubsub.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * The configuration of a node. Immutable.
 *
 * @param values the canonical values of the options that differ from their defaults
 */
public record PubSubConfig(Map<PubSubOption, List<String>> values) {
    /** The initial configuration of a node at the publish-subscribe service. */
    public static final PubSubConfig SERVICE_DEFAULT = new PubSubConfig(Map.of());

    /** The initial configuration of a PEP node (XEP-0163 5). */
    public static final PubSubConfig PEP_DEFAULT = SERVICE_DEFAULT
            .with(PubSubOption.ACCESS_MODEL, "presence")
            .with(PubSubOption.MAX_ITEMS, "1")
            .with(PubSubOption.SEND_LAST_PUBLISHED_ITEM, "on_sub_and_presence");

    public PubSubConfig {
        Map<PubSubOption, List<String>> changed = new HashMap<>(values);
        changed.entrySet()
                .removeIf(entry -> entry.getValue().equals(entry.getKey().defaultValues()));
        values = Map.copyOf(changed);
    }

    /**
     * Returns the initial configuration of the PEP node with this name. Bookmarks and read markers are private, and OMEMO
     * keys are public, even if the client that creates the node sends no publish options.
     */
    public static PubSubConfig ofPepNode(String name) {
        PubSubConfig secret = PEP_DEFAULT.with(PubSubOption.ACCESS_MODEL, "whitelist");
        PubSubConfig open = PEP_DEFAULT.with(PubSubOption.ACCESS_MODEL, "open");
        return switch (name) {
            case PubSubNamespaces.BOOKMARKS, PubSubNamespaces.READ_MARKERS ->
                secret.with(PubSubOption.MAX_ITEMS, PubSubOption.MAX)
                        .with(PubSubOption.SEND_LAST_PUBLISHED_ITEM, "never");
            case PubSubNamespaces.LEGACY_BOOKMARKS -> secret;
            case "urn:xmpp:omemo:2:bundles" -> open.with(PubSubOption.MAX_ITEMS, PubSubOption.MAX);
            case "urn:xmpp:omemo:2:devices" -> open;
            default -> name.startsWith("eu.siacs.conversations.axolotl.") ? open : PEP_DEFAULT;
        };
    }

    public List<String> list(PubSubOption option) {
        return values.getOrDefault(option, option.defaultValues());
    }

    /** Returns the value of a single-valued option, or an empty string if it has none. */
    public String text(PubSubOption option) {
        List<String> list = list(option);
        return list.isEmpty() ? "" : list.get(0);
    }

    public boolean isOn(PubSubOption option) {
        return text(option).equals("1");
    }

    /** Returns the value of a numeric option, or {@code max} if the option has the value "max". */
    public long number(PubSubOption option, long max) {
        return text(option).equals(PubSubOption.MAX) ? max : Long.parseLong(text(option));
    }

    /** Returns a copy in which the option has this value, which must be in canonical form. */
    public PubSubConfig with(PubSubOption option, String value) {
        Map<PubSubOption, List<String>> changed = new HashMap<>(values);
        changed.put(option, List.of(value));
        return new PubSubConfig(changed);
    }

    /** Returns a copy in which the option has its default value. */
    public PubSubConfig without(PubSubOption option) {
        Map<PubSubOption, List<String>> changed = new HashMap<>(values);
        changed.remove(option);
        return new PubSubConfig(changed);
    }

    /** Returns a copy with the values of a submitted form. Unknown fields are ignored (XEP-0004 3.3). */
    public PubSubConfig with(DataForm form) throws StanzaErrorException {
        Map<PubSubOption, List<String>> changed = new HashMap<>(values);
        for (Field field : form.fields()) {
            PubSubOption option = PubSubOption.ofField(field.var());
            if (option != null) {
                changed.put(option, option.canonical(field.values()));
            }
        }
        return new PubSubConfig(changed);
    }

    /** Returns the configuration as a form. {@code rosterGroups} are offered for the roster access model. */
    public DataForm form(DataForm.Type type, Collection<String> rosterGroups) {
        Set<String> groups = new TreeSet<>(rosterGroups);
        groups.addAll(list(PubSubOption.ROSTER_GROUPS_ALLOWED));
        List<Field> fields = new ArrayList<>();
        for (PubSubOption option : PubSubOption.values()) {
            fields.add(
                    type == DataForm.Type.FORM
                            ? option.toField(list(option), groups)
                            : Field.result(option.field(), list(option)));
        }
        return DataForm.of(type, PubSubNamespaces.NODE_CONFIG, null, null, fields);
    }
}
