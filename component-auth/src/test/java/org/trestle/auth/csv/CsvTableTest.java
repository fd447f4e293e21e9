package org.trestle.auth.csv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CsvTableTest {

    @Test
    void splitsLinesAndFields() {
        assertEquals(
                List.of("1:[a, b]", "2:[a, b, c]", "5:[a, b c]", "6:[x]"), read("a,b\r\na,b,c\r\r, ,\n a , b c \nx,,"));
    }

    @Test
    void readsQuotes() {
        assertEquals(
                List.of("1:[a,b, c\"d]", "3:[a\"b, c]", "4:[a,  kept ]"),
                read("\"a,b\",\"c\"\"d\"\n\"\",\"\"\na\"b,c\na, \" kept \" "));
    }

    @Test
    void aQuotedFieldMaySpanLines() {
        assertEquals(List.of("1:[a, one\r\n\ntwo, b]", "4:[c, d]"), read("a,\"one\r\n\ntwo\",b\nc,d"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a,b~"SECRET,b~c,d                    | line 2 has a quote that is not closed
            a,"b~c"~"x"SECRET,z~e,f              | line 3 has a quote that is not closed, text after
            Staff, 2026~jid;password~al;SECRET   | line 2 has another separator
            Staff, 2026~Berg, Al;al@x;SECRET     | line 2 has another separator
            Name, Title;user;password~Al, Dr;al;SECRET | line 1 has another separator
            SECRET;1,al@x                        | line 1 has another separator
            """)
    void aFileThatCannotBeDividedIsRefused(String text, String expected) {
        String message =
                String.valueOf(assertThrows(IllegalArgumentException.class, () -> read(text.replace('~', '\n')))
                        .getMessage());
        assertTrue(message.startsWith(expected), message);
        assertFalse(message.contains("SECRET"), message);
    }

    @Test
    void theFirstSeparatorOutsideQuotesDividesTheFile() {
        assertEquals(List.of("1:[al@x, a,b,c]"), read("al@x;a,b,c"));
        assertEquals(List.of("1:[Staff]", "2:[a;b, al@x]"), read("Staff\n\"a;b\"\tal@x"));
        assertEquals(List.of("2:[Staff, 2026]", "3:[a, b]"), read("sep=;\nStaff, 2026\na;b"));
        assertEquals(List.of("2:[a, b]"), read("\"sep=;\"\na;b"));
    }

    @Test
    void aFieldBeyondTheLimitIsRefused() {
        List<String> read = read("a," + "b".repeat(CsvTable.MAX_FIELD_CHARS + 1) + "\nc,d");
        assertTrue(read.get(0).startsWith("1:!a field is longer than"));
        assertEquals("2:[c, d]", read.get(1));
    }

    @Test
    void rowsAndFieldsAreLimitedWhileParsing() {
        int heapBytes = 1 << 20;
        assertEquals(
                1,
                CsvTable.parse((",,\n".repeat(10_000) + "a").getBytes(UTF_8), heapBytes)
                        .size());
        Map.of(
                        "a\n".repeat(10_000) + '"', "split it into files of less than 1639 lines",
                        ("a,".repeat(1_000) + "\n").repeat(10) + '"', "split it into files of less than 9 lines",
                        "a\n" + ",".repeat(2 * CsvTable.MAX_RECORD_CHARS), "line 2 has more than 262144 characters")
                .forEach((text, expected) -> {
                    Exception refused = assertThrows(
                            IllegalArgumentException.class, () -> CsvTable.parse(text.getBytes(UTF_8), heapBytes));
                    assertTrue(String.valueOf(refused.getMessage()).contains(expected), refused.getMessage());
                });
    }

    @Test
    void aRecordMayHaveAFullRosterOfFields() {
        List<String> contacts = IntStream.range(0, 1000)
                .mapToObj(i -> (i % 2 == 0 ? "%s" : "\"%s\"").formatted("contact" + i + "@conf.example.com"))
                .toList();
        CsvRow row = CsvTable.parse(String.join(",", contacts).getBytes(UTF_8)).get(0);
        assertEquals(1000, row.fields().size());
        assertEquals("contact999@conf.example.com", row.field(999));
    }

    @Test
    void aNoBreakSpaceCountsOnlyInsideQuotes() {
        assertEquals(List.of("1:[a, b]", "2:[c,  d]"), read("a\u00A0,\u00A0b\n\u00A0\"c\"\u3000,\"\u00A0d\""));
    }

    @Test
    void anythingIsReadOrRefused() {
        Random random = new Random(63);
        String alphabet = "\"\",;\n\r\ta \u00e9\0\uFFFD";
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder();
            for (int n = random.nextInt(40); n > 0; n--) {
                text.append(alphabet.charAt(random.nextInt(alphabet.length())));
            }
            List<CsvRow> rows;
            try {
                rows = CsvTable.parse(text.toString().getBytes(UTF_8));
            } catch (IllegalArgumentException refused) {
                assertTrue(
                        String.valueOf(refused.getMessage()).matches("(line \\d+ has|the file is not UTF-8).*"),
                        refused.getMessage());
                continue;
            }
            int last = 0;
            for (CsvRow row : rows) {
                assertTrue(row.line() > last, "line numbers increase");
                assertFalse(row.error() == null && row.fields().isEmpty());
                last = row.line();
            }
        }
    }

    private static List<String> read(String text) {
        return CsvTable.parse(text.getBytes(UTF_8)).stream()
                .map(row -> row.line() + ":" + (row.error() == null ? row.fields() : "!" + row.error()))
                .toList();
    }
}
