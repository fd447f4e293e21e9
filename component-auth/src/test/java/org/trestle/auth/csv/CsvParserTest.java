package org.trestle.auth.csv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CsvParserTest {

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

    @Test
    void aMalformedLineDoesNotAffectTheNext() {
        List<String> read = read("\"open,b\nc,d\n\"x\"y,z\ne,f");
        assertTrue(read.get(0).startsWith("1:!text after a closing quote"), read.get(0));
        assertEquals("2:[c, d]", read.get(1));
        assertTrue(read.get(2).startsWith("3:!text after a closing quote"));
        assertEquals("4:[e, f]", read.get(3));
        assertEquals(List.of("1:!a quote is not closed", "2:[c, d]"), read("a,\"b\nc,d"));
    }

    @Test
    void aFieldBeyondTheLimitIsRefused() {
        List<String> read = read("a," + "b".repeat(CsvParser.MAX_FIELD_CHARS + 1) + "\nc,d");
        assertTrue(read.get(0).startsWith("1:!a field is longer than"));
        assertEquals("2:[c, d]", read.get(1));
    }

    @Test
    void aRecordMayHaveAFullRosterOfFields() {
        List<String> contacts = IntStream.range(0, 1000)
                .mapToObj(i -> (i % 2 == 0 ? "%s" : "\"%s\"").formatted("contact" + i + "@conf.example.com"))
                .toList();
        CsvRow row = new CsvParser(String.join(",", contacts), ',').next();
        assertNotNull(row);
        assertEquals(1000, row.fields().size());
        assertEquals("contact999@conf.example.com", row.field(999));
    }

    @Test
    void invisibleCharactersAroundAFieldAreTrimmed() {
        assertEquals(
                List.of("1:[a, b]", "2:[c, \u00A0d, e\u200Df]"),
                read("\u200Fa\u202C,\u00A0b\u200B\n\u200E\"c\"\u3000,\"\u00A0d\",e\u200Df"));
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
            CsvParser records = new CsvParser(text.toString(), ",;\t".charAt(random.nextInt(3)));
            int last = 0;
            for (CsvRow row = records.next(); row != null; row = records.next()) {
                assertTrue(row.line() > last, "line numbers increase");
                assertFalse(row.error() == null && row.fields().isEmpty());
                last = row.line();
            }
        }
    }

    private static List<String> read(String text) {
        CsvParser records = new CsvParser(text, ',');
        List<String> read = new ArrayList<>();
        for (CsvRow row = records.next(); row != null; row = records.next()) {
            read.add(row.line() + ":" + (row.error() == null ? row.fields() : "!" + row.error()));
        }
        return read;
    }
}
