package org.trestle.runtime.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class HoconParserTest {
    private static final long SMALLEST_HEAP_BYTES = 256L << 20;

    private static final List<String> WORDS = List.of(
            "a",
            "b",
            "c d",
            "007",
            "1.10",
            "-3",
            "1e3",
            "true",
            "null",
            "nullx",
            "é会",
            "x/y",
            "\"\"",
            "\"q.r\"",
            "\"a #, {\"",
            "\"\\u00e9\\n\\\"\"",
            "\"\"\"two\n\"lines\"\"\"\"",
            "a \"b\"",
            "\"null\"");
    private static final List<String> PUNCTUATION =
            List.of("{", "}", "[", "]", ",", "\n", "=", ":", ".", " ", "\u00A0", "\"", "@", "\\", " # c\n", " //c\n");

    private final Random random = new Random(Long.getLong("trestle.seed", 1));

    @Test
    @Tag("slow")
    @Tag("selection")
    void readsWhatTheLibraryReadsAndRefusesWhatItRefuses() {
        int accepted = 0;
        for (int run = 0; run < 20_000; run++) {
            StringBuilder text = new StringBuilder(random.nextInt(5) == 0 ? "{" + members(0) + "}" : members(0));
            for (int damage = random.nextInt(3); damage > 0; damage--) {
                text.insert(random.nextInt(text.length() + 1), any(PUNCTUATION));
            }
            Object expected;
            try {
                expected = tree(ConfigFactory.parseString(text.toString()).root());
            } catch (ConfigException refused) {
                expected = null;
            }
            try {
                assertEquals(expected, tree(parse(text.toString())), text.toString());
                accepted++;
            } catch (ConfigurationException refused) {
                // The other messages are for slips and contradictions, which the library accepts.
                assertFalse(
                        expected != null && String.valueOf(refused.getMessage()).endsWith(HoconText.UNREADABLE),
                        text.toString());
            }
        }
        assertTrue(accepted > 5_000, "accepted: " + accepted);
    }

    @Test
    void linesAreCountedThroughCommentsAndLongStrings() throws Exception {
        Map<String, HoconValue> members =
                parse("# one\na = \"\"\"two\nthree\"\"\"\r\n\r\r\nb.c =\n  1").members();
        assertEquals(
                List.of(2, 6), members.values().stream().map(HoconValue::line).toList());
    }

    @Test
    void theHeapLimitsTheValues() {
        Exception refused = assertThrows(
                ConfigurationException.class,
                () -> HoconParser.parse("file", ("a = [" + "1\n".repeat(9_000)).getBytes(UTF_8), 1 << 20));
        assertTrue(
                String.valueOf(refused.getMessage()).matches("file, line 2\\d{3}: .*split it.*"), refused::getMessage);
    }

    /** With quadratic work, any of these takes minutes. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void repetitionsTakeLinearTime() throws Exception {
        String dotted = IntStream.range(0, 80_000)
                .mapToObj(i -> "accounts.\"u" + i + "@example.com\".admin = false\n")
                .collect(Collectors.joining());
        for (String text : List.of(
                dotted,
                "a = 1\n".repeat(200_000),
                "a = " + "word ".repeat(800_000),
                "\r".repeat(2_000_000) + "a = 1")) {
            assertEquals(1, parse(text).members().size());
        }
    }

    private static HoconValue parse(String text) throws ConfigurationException {
        return HoconParser.parse("file", text.getBytes(UTF_8), SMALLEST_HEAP_BYTES);
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String members(int depth) {
        return IntStream.range(0, random.nextInt(3) + 1 - Math.min(depth, 1))
                .mapToObj(i -> any(WORDS)
                        + (random.nextInt(3) == 0 ? "." + any(WORDS) : "")
                        + (random.nextInt(4) == 0 && depth < 3
                                ? any(List.of(" {", "\n{\n")) + members(depth + 1) + "}"
                                : any(List.of(" = ", ":", "\n=\n")) + value(depth)))
                .collect(Collectors.joining(any(List.of("\n", ", ", " # c\n,\n"))));
    }

    private String value(int depth) {
        return switch (random.nextInt(depth < 3 ? 6 : 3)) {
            case 3 -> "{" + members(depth + 1) + "}";
            case 4 -> "[" + value(depth + 1) + any(List.of(",", "\n", "] [")) + value(depth + 1) + "]";
            default -> any(WORDS) + any(List.of("", "", " " + any(WORDS)));
        };
    }

    private static Object tree(ConfigValue value) {
        if (value instanceof ConfigObject section) {
            Map<String, Object> members = new TreeMap<>();
            section.forEach((name, member) -> members.put(name, tree(member)));
            return members;
        }
        if (value instanceof ConfigList list) {
            return list.stream().map(HoconParserTest::tree).toList();
        }
        return value.unwrapped() == null ? "" : value.atKey("v").getString("v");
    }

    private static Object tree(HoconValue value) {
        if (value.isSection()) {
            Map<String, Object> members = new TreeMap<>();
            value.members().forEach((name, member) -> members.put(name, tree(member)));
            return members;
        }
        return value.isList()
                ? value.items().stream().map(HoconParserTest::tree).toList()
                : value.text();
    }
}
