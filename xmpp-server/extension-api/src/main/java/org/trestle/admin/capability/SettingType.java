package org.trestle.admin.capability;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.pki.PemText;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.config.LenientValueParser;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.shell.ConsoleException;

/**
 * How a value of the settings file is written, checked and compared. Every value is a list of texts, which is empty if the
 * setting is not set, and has at most one item unless the type is a list.
 *
 * @param description the expected form, for messages and the reference page
 * @param parser checks an item, and returns it in the form that the cluster stores
 * @param identity reduces an item to the part that is compared
 * @param unset the word with which a command clears the setting; empty if the option is then omitted, and null if the setting cannot be cleared
 * @param target the section whose entries the items name, or null
 */
public record SettingType(
        String description,
        Set<Trait> traits,
        Parser parser,
        Parser identity,
        @Nullable String unset,
        @Nullable String target) {
    public enum Trait {
        LIST,
        /** The value can be written in the settings file itself. */
        INLINE,
        /** The value can be a reference to a file or variable, and is never shown in a diff. */
        REFERENCE,
        /** The value is the whole content of a file, with one character for each byte. */
        CONTENT,
        /** An export has a reference in place of the value, and the stored value is never passed to a command. */
        HIDDEN,
        /** The value is a title or a description, which may consist of any words. */
        PROSE,
        /** The value is a password or a shared key. Apply does not restore a replaced one, and the doctor checks it. */
        CREDENTIAL,
        /** The credential may be short, because people dial it and wrong attempts are limited. */
        PIN,
        /** The credential is a URL. Its parser verifies that, so it is not mistaken for a reference to a secret. */
        URL,
        /** A new entry needs the value. */
        REQUIRED,
        /** No two entries have the same value. */
        UNIQUE,
        /** The named entry need not exist in the {@linkplain SettingType#target target}. */
        MAY_BE_UNKNOWN
    }

    /** Refuses a text with a message for the operator, which an {@link IllegalArgumentException} or a {@code CategorizedFailure} can carry too. */
    @FunctionalInterface
    public interface Parser {
        String parse(String text) throws ConsoleException;
    }

    public static final SettingType TEXT = of("text", String::strip);
    public static final SettingType FLAG = of("true or false", SettingType::flag);
    public static final SettingType SIZE =
            of("size", text -> ByteSizeFormat.formatExactly(ByteSizeFormat.parse("it", text)));
    public static final SettingType DOMAIN = of("domain", SettingType::domain);
    public static final SettingType SERVED_DOMAIN = DOMAIN.naming("domains");
    public static final SettingType ACCOUNT =
            of("JID", CredentialNormalizer::bareJid).naming("accounts");
    public static final SettingType ROOM = of("room address", SettingType::room);
    public static final SettingType COMPONENT_NAME = of("name", ReplicatedCallBridgeStore::checkedName);
    public static final SettingType SECRET = referenced("secret").with(Trait.CREDENTIAL);
    public static final SettingType COMPONENT_SECRET =
            SECRET.parsedBy(text -> Secret.of(text).reveal()).required();
    public static final SettingType FILE = referenced("file").with(Trait.CONTENT);
    public static final SettingType CERTIFICATES = of("certificates", SettingType::pem)
            .comparedBy(SettingType::pem)
            .with(Trait.REFERENCE)
            .with(Trait.CONTENT);

    public static SettingType of(String description, Parser parser) {
        return new SettingType(description, Set.of(Trait.INLINE), parser, text -> text, null, null);
    }

    private static SettingType referenced(String description) {
        return new SettingType(
                description, Set.of(Trait.REFERENCE, Trait.HIDDEN), text -> text, text -> text, null, null);
    }

    /** Returns the type of a text that is stored exactly as it is written. */
    public static SettingType text(int maxChars) {
        return of("text", text -> {
                    if (text.length() > maxChars || !XmlWriter.isLegal(text)) {
                        throw new ConsoleException(
                                "it may have at most " + maxChars + " characters, and no control character");
                    }
                    return text;
                })
                .with(Trait.PROSE);
    }

    public static SettingType number(int min, int max) {
        return of("number", text -> Integer.toString(PageOptions.number("it", text, min, max)));
    }

    public static SettingType choice(String... words) {
        String expected =
                String.join(", ", List.of(words).subList(0, words.length - 1)) + " or " + words[words.length - 1];
        return of(
                expected,
                text -> Stream.of(words)
                        .filter(text::equalsIgnoreCase)
                        .findFirst()
                        .orElseThrow(() -> new ConsoleException("it must be " + expected)));
    }

    public static SettingType duration(Duration min, Duration max) {
        return of("duration", text -> {
            Duration time = duration(text, max);
            if (time.compareTo(min) < 0 || time.compareTo(max) > 0) {
                throw new ConsoleException("it must be from " + format(min) + " to " + format(max));
            }
            return format(time);
        });
    }

    private static Duration duration(String text, Duration max) throws ConsoleException {
        if (text.chars().noneMatch(Character::isLetter) && !isEvidentlyMillis(text, max)) {
            throw new ConsoleException("a duration needs a unit, as in 90s, 10m, 12h or 7d");
        }
        return TimeArgument.parseDuration(text, "ms", ChronoUnit.FOREVER.getDuration());
    }

    /** HOCON reads a bare number as milliseconds. Its author meant that if it is whole minutes, and too large for seconds. */
    private static boolean isEvidentlyMillis(String text, Duration max) {
        return text.matches("[0-9]{1,18}")
                && Long.parseLong(text) > max.toSeconds()
                && Long.parseLong(text) % Duration.ofMinutes(1).toMillis() == 0;
    }

    /** Returns whether a text in the file clears the setting. In prose, {@code None} is an ordinary word. */
    public boolean isClearedBy(String text) {
        return unset != null
                && (text.isEmpty() || (is(Trait.PROSE) ? text.equals(unset) : text.equalsIgnoreCase(unset)));
    }

    /** Keeps a command from taking a text for the word that clears the setting. Commands strip a value only after that comparison. */
    public String literal(String text) {
        return text.equalsIgnoreCase(unset) ? " " + text : text;
    }

    /** Returns the identity of an item that has been parsed or stored. */
    public String identityOf(String item) {
        try {
            return identity.parse(item);
        } catch (ConsoleException invalid) {
            throw new IllegalStateException("every valid item must have an identity", invalid);
        }
    }

    public boolean is(Trait trait) {
        return traits.contains(trait);
    }

    public SettingType with(Trait trait) {
        Set<Trait> more = EnumSet.of(trait);
        more.addAll(traits);
        return new SettingType(description, Set.copyOf(more), parser, identity, unset, target);
    }

    public SettingType required() {
        return with(Trait.REQUIRED);
    }

    public SettingType list() {
        return with(Trait.LIST).unsetBy("");
    }

    public SettingType unsetBy(String word) {
        return new SettingType(description, traits, parser, identity, word, target);
    }

    public SettingType orNone() {
        return unsetBy("none");
    }

    public SettingType naming(String section) {
        return new SettingType(description, traits, parser, identity, unset, section);
    }

    public SettingType parsedBy(Parser other) {
        return new SettingType(description, traits, other, identity, unset, target);
    }

    public SettingType comparedBy(Parser other) {
        return new SettingType(description, traits, parser, other, unset, target);
    }

    /** Returns the value for what a capability has read from the cluster. */
    static List<String> valueOf(@Nullable Object stored) {
        Stream<?> items = stored instanceof Collection<?> all ? all.stream() : Stream.ofNullable(stored);
        return items.map(SettingType::format).filter(text -> !text.isEmpty()).toList();
    }

    /** Returns the bytes of a value with the trait {@link Trait#CONTENT}. */
    public static byte[] bytes(String content) {
        return content.getBytes(StandardCharsets.ISO_8859_1);
    }

    public static String content(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static String format(Object stored) {
        return stored instanceof Duration
                ? stored.toString().substring("PT".length()).toLowerCase(Locale.ROOT)
                : stored.toString();
    }

    private static String flag(String text) throws ConsoleException {
        try {
            return Boolean.toString(LenientValueParser.flag(text));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException("it must be true or false", invalid);
        }
    }

    private static String domain(String text) throws ConsoleException {
        try {
            return DomainName.of(text);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException("it is not a domain name such as example.com" + invalid.getMessage(), invalid);
        }
    }

    private static String room(String text) throws ConsoleException {
        if (Jid.parse(text) instanceof BareJid room) {
            return room.toString();
        }
        throw new ConsoleException("it is not the address of a room, such as team@conference.example.com");
    }

    private static String pem(String content) throws ConsoleException {
        try {
            return content(PemText.write(Certificates.read("it", bytes(content)).toArray()));
        } catch (PkiException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }
}
