package org.trestle.deploy.bench.bulk;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Writes an XEP-0227 file with random accounts, contacts and archives. Real data compresses and caches badly, so the archives and texts differ
 * in length, the IDs and keys are random, and a tenth of the messages are encrypted.
 */
final class GeneratedExport {
    static final int MESSAGES_PER_ACCOUNT = 10;

    private static final int CONTACTS_PER_ACCOUNT = 4;
    private static final int WORDS = 20_000;
    private static final String LETTERS = "eeeeeetttaaaooiiinnnsssrrhhlldcumfpgwybvkäé";
    private static final long FIRST_MILLIS =
            Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();
    private static final long YEAR_MILLIS = 365L * 24 * 3_600_000;

    private final SplittableRandom random;
    private final String domain;
    private final int accounts;
    private final List<String> words;

    GeneratedExport(long seed, String domain, int accounts) {
        this.random = new SplittableRandom(seed);
        this.domain = domain;
        this.accounts = accounts;
        words = Stream.generate(this::word).limit(WORDS).toList();
    }

    void write(Path file) throws IOException {
        int[] messages = new int[accounts];
        for (int i = 0; i < accounts * MESSAGES_PER_ACCOUNT; i++) {
            // The busiest hundredth of the accounts has a fifth of the messages.
            messages[(int) (accounts * Math.pow(random.nextDouble(), 3))]++;
        }
        try (Writer out = Files.newBufferedWriter(file)) {
            out.write("<server-data xmlns='urn:xmpp:pie:0'><host jid='" + domain + "'>\n");
            for (int account = 0; account < accounts; account++) {
                writeAccount(out, account, messages[account]);
            }
            out.write("</host></server-data>\n");
        }
    }

    private void writeAccount(Writer out, int account, int messages) throws IOException {
        out.write("<user name='" + name(account) + "'>"
                + "<scram-credentials xmlns='urn:xmpp:pie:0#scram' mechanism='SCRAM-SHA-1'><iter-count>4096</iter-count>"
                + "<salt>" + base64(16) + "</salt><server-key>" + base64(20) + "</server-key>"
                + "<stored-key>" + base64(20) + "</stored-key></scram-credentials><query xmlns='jabber:iq:roster'>");
        List<String> contacts = random.ints(0, accounts)
                .filter(other -> other != account)
                .distinct()
                .limit(Math.min(CONTACTS_PER_ACCOUNT, accounts - 1))
                .mapToObj(this::jid)
                .toList();
        for (String contact : contacts) {
            out.write("<item jid='" + contact + "' subscription='both'/>");
        }
        out.write("</query><archive xmlns='urn:xmpp:pie:0#mam'>\n");
        for (long time : random.longs(messages, 0, YEAR_MILLIS).sorted().toArray()) {
            String contact = contacts.get(random.nextInt(contacts.size()));
            boolean isSent = random.nextBoolean();
            out.write("<result xmlns='urn:xmpp:mam:2' id='" + id() + "'><forwarded xmlns='urn:xmpp:forward:0'>"
                    + "<delay xmlns='urn:xmpp:delay' stamp='" + Instant.ofEpochMilli(FIRST_MILLIS + time) + "'/>"
                    + message(isSent ? jid(account) : contact, isSent ? contact : jid(account))
                    + "</forwarded></result>\n");
        }
        out.write("</archive></user>\n");
    }

    private String message(String from, String to) {
        String id = id();
        String text = text();
        String content = random.nextInt(10) == 0
                ? "<encrypted xmlns='eu.siacs.conversations.axolotl'><header sid='" + random.nextInt(1 << 30)
                        + "'><key rid='" + random.nextInt(1 << 30) + "'>" + base64(96) + "</key></header><payload>"
                        + base64(text.length()) + "</payload></encrypted>"
                : "<body>" + text + "</body>";
        return "<message xmlns='jabber:client' type='chat' id='" + id + "' from='" + from + "/phone' to='" + to + "'>"
                + content
                + (random.nextBoolean()
                        ? "<origin-id xmlns='urn:xmpp:sid:0' id='" + id + "'/><request xmlns='urn:xmpp:receipts'/>"
                        : "")
                + "</message>";
    }

    /** Returns about ten words, whose frequencies follow Zipf's law. */
    private String text() {
        StringBuilder text = new StringBuilder();
        for (int left = 1 + (int) (9 * random.nextExponential()); left > 0; left--) {
            text.append(words.get((int) Math.pow(WORDS, random.nextDouble()) - 1))
                    .append(left == 1 ? "." : random.nextInt(200) == 0 ? " &amp; " : " ");
        }
        return text.toString();
    }

    private String word() {
        StringBuilder word = new StringBuilder();
        random.ints(random.nextInt(2, 9), 0, LETTERS.length()).forEach(letter -> word.append(LETTERS.charAt(letter)));
        return word.toString();
    }

    /** The order of the names is unrelated to that of the accounts in the file. */
    private String name(int account) {
        return words.get(account % WORDS) + "." + account;
    }

    private String jid(int account) {
        return name(account) + "@" + domain;
    }

    private String id() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private String base64(int bytes) {
        byte[] content = new byte[bytes];
        random.nextBytes(content);
        return Base64.getEncoder().encodeToString(content);
    }
}
