package org.trestle.feature.calls.space;

import java.text.Normalizer;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The fields of a space. Each field has the name that {@code /api/v1/coSpaces} uses for it, and is also stored under
 * that name.
 */
public enum MeetingSpaceField {
    NAME("name", "name"),
    URI("uri", "URI"),
    SECONDARY_URI("secondaryUri", "secondary URI"),
    CALL_ID("callId", "call ID"),
    PASSCODE("passcode", "passcode"),
    /** The secret in the join link, which admits a guest without the passcode. */
    SECRET("secret", "link secret"),
    /** Whether users other than the owner may join. If the value is {@code false}, only the owner may. */
    NON_MEMBER_ACCESS("nonMemberAccess", "guest access"),
    OWNER_JID("ownerJid", "owner"),
    /** The ID of a group whose members have the rights of the owner. */
    OWNER_GROUP("ownerGroup", "owning group"),
    /** Whether newcomers wait until a moderator admits them. */
    WAITING_ROOM("waitingRoom", "waiting room"),
    /** Whether users who have signed in enter without passing the waiting room. */
    ADMIT_USERS("admitUsers", "admission of users"),
    /** Whether the owner has created the space, which is then deleted with the owner's account. */
    PERSONAL("personal", "personal space"),
    /** Whether a program has created the space through {@code /api/v1}. {@code settings apply --prune} keeps such a space. */
    BOOKED("booked", "booked space"),
    /** Stored only for compatibility with scripts written for Cisco Meeting Server; it has no effect. */
    CDR_TAG("cdrTag", "CDR tag"),
    /** Stored only for compatibility with scripts written for Cisco Meeting Server; it has no effect. */
    DEFAULT_LAYOUT("defaultLayout", "default layout");

    private static final int MAX_TEXT_CHARS = 200;
    private static final int MAX_PASSCODE_CHARS = 100;
    private static final Pattern WHITE_SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cf}]+");
    private static final Pattern CALL_ID_FORMAT = Pattern.compile("[a-z0-9][a-z0-9._-]{0,31}");
    private static final Pattern URI_FORMAT = Pattern.compile("[a-z0-9._+-]{1,200}");
    private static final Pattern SECRET_FORMAT = Pattern.compile("[A-Za-z0-9._-]{8,100}");

    private final String apiName;
    private final String label;

    MeetingSpaceField(String apiName, String label) {
        this.apiName = apiName;
        this.label = label;
    }

    public String apiName() {
        return apiName;
    }

    /** Returns whether {@code /api/v1/coSpaces} has this field. */
    public boolean isInApiV1() {
        return this != WAITING_ROOM && this != ADMIT_USERS && this != PERSONAL && this != BOOKED && this != OWNER_GROUP;
    }

    String label() {
        return label;
    }

    /** Returns the field with this API name, or null. */
    public static @Nullable MeetingSpaceField of(String apiName) {
        for (MeetingSpaceField field : values()) {
            if (field.apiName.equals(apiName)) {
                return field;
            }
        }
        return null;
    }

    /**
     * Converts a value that a user entered to the form in which it is stored and compared, without validating it.
     * Non-ASCII digits in call IDs and passcodes are converted to ASCII, because a guest's keyboard may not have ASCII
     * digits.
     */
    public String normalize(String typed) {
        return switch (this) {
            case CALL_ID ->
                WHITE_SPACE.matcher(asciiDigits(typed)).replaceAll("").toLowerCase(Locale.ROOT);
            case PASSCODE -> asciiDigits(typed).strip();
            case URI, SECONDARY_URI, NON_MEMBER_ACCESS, WAITING_ROOM, ADMIT_USERS ->
                typed.strip().toLowerCase(Locale.ROOT);
            default -> typed.strip();
        };
    }

    /** Replaces the digits of other scripts, and full-width characters, with ASCII. */
    public static String asciiDigits(String text) {
        StringBuilder result = new StringBuilder();
        Normalizer.normalize(text, Normalizer.Form.NFKC)
                .codePoints()
                .forEach(c -> result.appendCodePoint(Character.isDigit(c) ? '0' + Character.digit(c, 10) : c));
        return result.toString();
    }

    /**
     * Returns the value to store, which is empty for a field that is not set.
     *
     * @throws MeetingSpaceException if the value is invalid
     */
    public String validate(String typed) {
        String value = normalize(typed);
        if (value.isEmpty()) {
            return value;
        }
        return switch (this) {
            case CALL_ID ->
                require(
                        value,
                        CALL_ID_FORMAT.matcher(value).matches(),
                        "1 to 32 ASCII letters, digits, dots, hyphens or underscores, beginning with a letter or digit");
            case URI, SECONDARY_URI ->
                require(
                        value,
                        URI_FORMAT.matcher(value).matches(),
                        "the part of an address before the @: up to 200 ASCII letters, digits and the characters . _ + -");
            case SECRET ->
                require(
                        value,
                        SECRET_FORMAT.matcher(value).matches(),
                        "8 to 100 ASCII letters, digits, dots, hyphens or underscores");
            case NON_MEMBER_ACCESS, WAITING_ROOM, ADMIT_USERS, PERSONAL, BOOKED ->
                require(value, value.equals("true") || value.equals("false"), "true or false");
            case OWNER_JID -> {
                Jid owner = Jid.parse(value);
                yield require(String.valueOf(owner), owner instanceof BareJid, "a JID such as alice@example.com");
            }
            case PASSCODE -> requireText(value, MAX_PASSCODE_CHARS);
            case NAME, OWNER_GROUP, CDR_TAG, DEFAULT_LAYOUT -> requireText(value, MAX_TEXT_CHARS);
        };
    }

    private String requireText(String value, int maxChars) {
        return require(
                value,
                value.length() <= maxChars
                        && value.chars().noneMatch(Character::isISOControl)
                        && XmlWriter.isLegal(value),
                "at most " + maxChars + " characters, without control characters");
    }

    private String require(String value, boolean valid, String expected) {
        if (!valid) {
            throw new MeetingSpaceException(
                    ErrorCategory.INVALID, apiName, "the " + label + " must be " + expected + "; nothing was changed");
        }
        return value;
    }
}
