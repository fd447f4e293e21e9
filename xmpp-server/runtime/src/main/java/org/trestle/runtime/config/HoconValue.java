package org.trestle.runtime.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A value in a HOCON document that an operator has sent to a node. Such a document has no includes and no substitutions,
 * because they would read the node's files and environment, or fetch URLs.
 */
public final class HoconValue {
    /** How a text may have lost characters. */
    enum Ambiguity {
        NONE,
        /** As in {@code C# developers}. */
        TOUCHES_COMMENT,
        /** As in {@code Room #1}. */
        PRECEDES_HASHTAG,
        /** As in {@code The "A" team}. */
        INNER_QUOTES
    }

    private final int line;
    private final String text;
    private final Ambiguity ambiguity;

    /** Only the parser changes these. Each is null unless the value is of that kind. */
    final @Nullable Map<String, HoconValue> members;

    final @Nullable List<HoconValue> items;

    private HoconValue(
            int line,
            String text,
            Ambiguity ambiguity,
            @Nullable Map<String, HoconValue> members,
            @Nullable List<HoconValue> items) {
        this.line = line;
        this.text = text;
        this.ambiguity = ambiguity;
        this.members = members;
        this.items = items;
    }

    static HoconValue scalar(int line, String text, Ambiguity ambiguity) {
        return new HoconValue(line, text, ambiguity, null, null);
    }

    static HoconValue section(int line) {
        return new HoconValue(line, "", Ambiguity.NONE, LinkedHashMap.newLinkedHashMap(2), null);
    }

    static HoconValue list(int line) {
        return new HoconValue(line, "", Ambiguity.NONE, null, new ArrayList<>());
    }

    /** Returns the root of a document. {@code name} is used only in messages. */
    public static HoconValue parse(String name, byte[] content) throws ConfigurationException {
        return HoconParser.parse(name, content, Runtime.getRuntime().maxMemory());
    }

    /** Returns the size of the largest document that this process accepts. */
    public static int maxBytes() {
        return HoconParser.maxBytes(Runtime.getRuntime().maxMemory());
    }

    /** Returns whether this process would refuse a text for its size, if each line has one value. */
    public static boolean isTooLarge(String text) {
        return HoconParser.isTooLarge(text, Runtime.getRuntime().maxMemory());
    }

    public int line() {
        return line;
    }

    public boolean isSection() {
        return members != null;
    }

    public boolean isList() {
        return items != null;
    }

    /** Returns the members of a section in the order of their lines. Other values have none. */
    public Map<String, HoconValue> members() {
        return members == null ? new LinkedHashMap<>() : new LinkedHashMap<>(members);
    }

    /** Returns the items of a list. Other values have none. */
    public List<HoconValue> items() {
        return items == null ? List.of() : List.copyOf(items);
    }

    /** Returns a text, flag or number as it was written, with any leading zeros. It is empty for other values, and for null. */
    public String text() {
        return text;
    }

    /**
     * Returns why {@link #text} may lack characters that its author has written, or null.
     *
     * @param prose whether the value may consist of any words, as a title does
     */
    public @Nullable String ambiguity(boolean prose) {
        String cut = "a comment starts at # or // and would cut the text off; enclose the text in double quotes";
        return switch (ambiguity) {
            case NONE -> null;
            case TOUCHES_COMMENT -> cut;
            case PRECEDES_HASHTAG -> prose ? cut : null;
            case INNER_QUOTES ->
                prose
                        ? "the quotation marks would be lost; enclose the whole text in double quotes, and write \\\" inside it"
                        : null;
        };
    }
}
