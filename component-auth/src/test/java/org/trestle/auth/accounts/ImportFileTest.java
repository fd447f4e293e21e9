package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An import yields the same accounts however a spreadsheet or an editor saved the file. */
final class ImportFileTest {
    private static final ServedDomains DOMAINS = ServedDomains.only(() -> Set.of("conf.example.com", "x"));
    private static final List<List<String>> USERS = List.of(
            List.of("anna@conf.example.com", "Sommer-2026"),
            List.of("jürgen@conf.example.com", "Grüße;7"),
            List.of("li@conf.example.com", "pass, \"word\""),
            List.of("max@conf.example.com", "p@ss"));

    @Test
    @Tag("slow")
    @Tag("selection")
    void everyFileVariantGivesTheSameTable() throws Exception {
        Random random = new Random(10);
        for (int run = 0; run < 3000; run++) {
            String separator = pick(random, ",", ";", "\t");
            String end = pick(random, "\n", "\r\n", "\r");
            boolean heading = random.nextBoolean();
            List<Integer> order = new ArrayList<>(heading && random.nextBoolean() ? List.of(0, 1, 2) : List.of(0, 1));
            if (heading) {
                Collections.shuffle(order, random);
            }
            StringBuilder text = new StringBuilder();
            if (heading) {
                text.append(pick(random, "", "Users of 2026" + end + end, "sep=" + separator + end));
                List<String> names =
                        List.of(pick(random, "jid", "JID ", "E-Mail"), pick(random, "password", "Kennwort"), "Name");
                text.append(line(names, order, separator, random)).append(end);
            }
            String trailing = pick(random, "", separator);
            for (List<String> user : USERS) {
                text.append(line(List.of(user.get(0), user.get(1), "Müller, " + run), order, separator, random))
                        .append(trailing)
                        .append(end)
                        .append(pick(random, "", end, separator + separator + end));
            }
            Charset encoding = random.nextBoolean() ? StandardCharsets.UTF_8 : StandardCharsets.UTF_16LE;
            byte[] file = ((encoding.equals(StandardCharsets.UTF_8) ? pick(random, "", "\uFEFF") : "\uFEFF") + text)
                    .getBytes(encoding);
            ImportFile read = ImportFile.read(file, DOMAINS);
            assertEquals(List.of(), read.errors(), text.toString());
            assertEquals(
                    USERS,
                    read.entries().stream()
                            .map(each -> List.of(each.jid(), each.password()))
                            .toList(),
                    text.toString());
        }
    }

    private static String pick(Random random, String... some) {
        return some[random.nextInt(some.length)];
    }

    private static String line(List<String> fields, List<Integer> order, String separator, Random random) {
        return String.join(
                separator + pick(random, "", " "),
                order.stream()
                        .map(fields::get)
                        .map(field -> field.matches("[\\w.@ü-]+") && random.nextBoolean()
                                ? field
                                : "\"" + field.replace("\"", "\"\"") + "\"")
                        .toList());
    }

    @Test
    void aLegacyEncodingIsRefusedWhereItIsAmbiguous() throws Exception {
        byte[] file = "anna@x,plain\njürgen@x,one\nli@x,Grüße\n".getBytes(Charset.forName("windows-1252"));
        ImportFile read = ImportFile.read(file, DOMAINS);
        assertEquals(1, read.entries().size());
        assertEquals(2, read.refused());
        assertTrue(read.errors().get(0).toString().startsWith("line 2: not UTF-8; save the file as UTF-8"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "المستخدم,كلمة المرور\nanna@x,one",
                "كلمة المرور;البريد الإلكتروني\none;anna@x",
                "نام کاربری,رمز عبور\nanna@x,one",
                "نام\u200Cکاربری,گذرواژه\nanna@x,one",
                "\u200Fanna@x\u200E,one",
                "\"\u202Banna@x\u202C\",one"
            })
    void rightToLeftFilesGiveTheSameTable(String text) throws Exception {
        ImportFile read = ImportFile.read(text.getBytes(StandardCharsets.UTF_8), DOMAINS);
        assertEquals(List.of(), read.errors());
        assertEquals("anna@x", read.entries().get(0).jid());
        assertEquals("one", read.entries().get(0).password());
    }

    @Test
    void recognizesAWorkbook() throws Exception {
        for (byte[] begin : List.of(new byte[] {'P', 'K', 3, 4, 0}, new byte[] {-48, -49, 17, -32, -95, 0})) {
            Exception refused = assertThrows(AccountException.class, () -> ImportFile.read(begin, DOMAINS));
            assertTrue(String.valueOf(refused.getMessage()).contains("this is a workbook"), refused.getMessage());
        }
    }

    @Test
    void additionalColumnsNeedAHeading() {
        assertTrue(String.valueOf(assertThrows(
                                AccountException.class,
                                () -> ImportFile.read(
                                        "anna@x,one,Anna\nli@x,two,Li".getBytes(StandardCharsets.UTF_8), DOMAINS))
                        .getMessage())
                .contains("jid,password,name"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SECRET,anna@x",
                "SECRET",
                "anna@x",
                "anna@x,\"SECRET",
                "SE@CRET,p@y",
                "anna@x,one\nSECRET,li@x",
                "anna@x,one\nSE@CRET,li@x",
                "anna@x,one\nanna@x,SECRET",
                "anna@x,one\nli@x,SECRET,SECRET",
                "anna@y,SECRET",
                "anna@x,one\n\"SECRET\"SECRET,li@x",
                "password,jid\nSECRET,no",
                "anna@x,SECRET\u0007",
                "an na@x:SECRET"
            })
    void noMessageRepeatsWhatMayBeAPassword(String text) throws Exception {
        String message;
        try {
            ImportFile read = ImportFile.read(text.getBytes(StandardCharsets.UTF_8), DOMAINS);
            assertEquals(1, read.refused());
            message = read.errors().toString();
        } catch (AccountException refused) {
            message = String.valueOf(refused.getMessage());
        }
        assertFalse(message.contains("SE") || message.contains("CRET"), message);
    }
}
