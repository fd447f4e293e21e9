package org.trestle.feature.pubsub.model;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;

/** The fields of a node's configuration (XEP-0060 16.4.4). Each of them is also accepted as a publish option. */
public enum PubSubOption {
    TITLE(Field.Kind.TEXT_SINGLE, "Name of the node", ""),
    DESCRIPTION(Field.Kind.TEXT_SINGLE, "Description of the node", ""),
    TYPE(Field.Kind.TEXT_SINGLE, "Type of the payloads, usually their namespace", ""),
    /** The form offers common languages and the current value, but any other value is accepted too. */
    LANGUAGE(
            Field.Kind.LIST_SINGLE,
            "Default language of the node",
            "",
            "ar",
            "de",
            "en",
            "es",
            "fr",
            "ja",
            "pt",
            "ru",
            "zh"),
    NODE_TYPE(Field.Kind.LIST_SINGLE, "Type of the node", "leaf"),
    ACCESS_MODEL(
            Field.Kind.LIST_SINGLE, "Who may subscribe and retrieve items", "open", "presence", "roster", "whitelist"),
    ROSTER_GROUPS_ALLOWED(Field.Kind.LIST_MULTI, "Roster groups that may subscribe and retrieve items", ""),
    PUBLISH_MODEL(Field.Kind.LIST_SINGLE, "Who may publish", "publishers", "subscribers", "open"),
    SUBSCRIBE(Field.Kind.BOOLEAN, "Allow subscriptions", "1"),
    PERSIST_ITEMS(Field.Kind.BOOLEAN, "Store items", "1"),
    MAX_ITEMS(Field.Kind.TEXT_SINGLE, "Maximum number of stored items, or max", "max"),
    ITEM_EXPIRE(Field.Kind.TEXT_SINGLE, "Seconds after which an item expires, or max", "max"),
    MAX_PAYLOAD_SIZE(Field.Kind.TEXT_SINGLE, "Maximum size of a payload in bytes, or max", "max"),
    DELIVER_NOTIFICATIONS(Field.Kind.BOOLEAN, "Send notifications", "1"),
    DELIVER_PAYLOADS(Field.Kind.BOOLEAN, "Include payloads in notifications", "1"),
    NOTIFICATION_TYPE(Field.Kind.LIST_SINGLE, "Message type of notifications", "headline", "normal"),
    NOTIFY_CONFIG(Field.Kind.BOOLEAN, "Notify subscribers when the configuration changes", "0"),
    NOTIFY_DELETE(Field.Kind.BOOLEAN, "Notify subscribers when the node is deleted", "1"),
    NOTIFY_RETRACT(Field.Kind.BOOLEAN, "Notify subscribers when items are removed", "1"),
    NOTIFY_SUB(Field.Kind.BOOLEAN, "Notify owners when subscriptions change", "0"),
    SEND_LAST_PUBLISHED_ITEM(
            Field.Kind.LIST_SINGLE, "When to send the last item", "on_sub", "on_sub_and_presence", "never"),
    ITEMREPLY(Field.Kind.LIST_SINGLE, "Whether items name their publisher", "owner", "publisher");

    /** The value of a numeric option that stands for the server's limit. */
    static final String MAX = "max";

    private static final int MAX_TEXT_CHARS = 1024;

    private final Field.Kind kind;
    private final String label;
    private final String defaultValue;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<String> alternatives;

    PubSubOption(Field.Kind kind, String label, String defaultValue, String... alternatives) {
        this.kind = kind;
        this.label = label;
        this.defaultValue = defaultValue;
        this.alternatives = List.of(alternatives);
    }

    /** Returns the name of the form field. */
    public String field() {
        return "pubsub#" + name().toLowerCase(Locale.ROOT);
    }

    /** Returns the option of a form field, or null if there is none. */
    public static @Nullable PubSubOption ofField(String field) {
        for (PubSubOption each : values()) {
            if (each.field().equals(field)) {
                return each;
            }
        }
        return null;
    }

    List<String> defaultValues() {
        return defaultValue.isEmpty() ? List.of() : List.of(defaultValue);
    }

    private List<String> choices() {
        return Stream.concat(Stream.of(defaultValue), alternatives.stream()).toList();
    }

    /**
     * Returns this option as a form field with these values. {@code groups} are the account's roster groups, which the
     * option for allowed roster groups offers as choices.
     */
    Field toField(List<String> values, Collection<String> groups) {
        Collection<String> choices =
                kind == Field.Kind.LIST_SINGLE ? choices() : kind == Field.Kind.LIST_MULTI ? groups : List.of();
        if (this == LANGUAGE) {
            choices = Stream.concat(alternatives.stream(), values.stream())
                    .distinct()
                    .toList();
        }
        return new Field(
                field(),
                kind,
                label,
                false,
                values,
                choices.stream().map(each -> new Field.Option(each, each)).toList());
    }

    /** Returns submitted values in their canonical form, in which values with the same meaning are equal. */
    List<String> canonical(List<String> submitted) throws StanzaErrorException {
        List<String> values = submitted.stream()
                .filter(each -> !each.isBlank())
                .distinct()
                .sorted()
                .toList();
        if (values.stream().anyMatch(each -> each.length() > MAX_TEXT_CHARS)) {
            throw invalid("at most " + MAX_TEXT_CHARS + " characters long");
        }
        if (kind == Field.Kind.LIST_MULTI) {
            return values;
        }
        if (values.size() > 1) {
            throw invalid("a single value");
        }
        if (values.isEmpty()) {
            return kind == Field.Kind.BOOLEAN ? List.of("0") : defaultValues();
        }
        String value = values.get(0).strip();
        return List.of(
                switch (this) {
                    case LANGUAGE -> values.get(0);
                    case MAX_ITEMS -> number(value, PubSubLimits.MAX_ITEMS_PER_NODE);
                    case MAX_PAYLOAD_SIZE -> number(value, PubSubLimits.MAX_ITEM_BYTES);
                    case ITEM_EXPIRE -> number(value, Integer.MAX_VALUE);
                    default ->
                        kind == Field.Kind.BOOLEAN
                                ? flag(value)
                                : kind == Field.Kind.LIST_SINGLE ? choice(value) : values.get(0);
                });
    }

    private String flag(String value) throws StanzaErrorException {
        return switch (value) {
            case "1", "true" -> "1";
            case "0", "false" -> "0";
            default -> throw invalid("true or false");
        };
    }

    private String choice(String value) throws StanzaErrorException {
        if (choices().contains(value)) {
            return value;
        }
        String expected = "one of " + String.join(", ", choices());
        throw this == ACCESS_MODEL
                ? PubSubErrors.of(
                        Condition.NOT_ACCEPTABLE, "unsupported-access-model", field() + " must be " + expected)
                : invalid(expected);
    }

    /**
     * Returns the canonical form of a numeric option value. Zero and any number at or above {@code limit} become
     * {@link #MAX}, because clients use both to mean "as many as possible".
     */
    private String number(String value, int limit) throws StanzaErrorException {
        if (value.equals(MAX)) {
            return MAX;
        }
        if (!value.matches("[0-9]{1,18}")) {
            throw invalid("a whole number or max");
        }
        long number = Long.parseLong(value);
        return number == 0 || number >= limit ? MAX : Long.toString(number);
    }

    private StanzaErrorException invalid(String expected) {
        return new StanzaErrorException(Condition.NOT_ACCEPTABLE, field() + " must be " + expected);
    }
}
