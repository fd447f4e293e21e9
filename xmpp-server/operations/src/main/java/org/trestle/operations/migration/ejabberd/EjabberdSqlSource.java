package org.trestle.operations.migration.ejabberd;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportSource;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.InputFiles;
import org.trestle.operations.migration.source.LuaOrErlangValue;
import org.trestle.operations.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the tables of ejabberd's SQL database from a directory of JSON files. */
public final class EjabberdSqlSource implements ImportSource {
    private static final Map<String, String> SUBSCRIPTIONS = Map.of("B", "both", "T", "to", "F", "from");
    private static final Map<String, String> AFFILIATIONS =
            Map.of("o", "owner", "p", "publisher", "u", "publish-only", "m", "member", "c", "outcast");

    private final SqlTableFiles tables;
    private final String domain;

    /** @param domain the domain of the users in ejabberd's default schema, which has no column for it */
    public EjabberdSqlSource(InputFiles files, String directory, List<String> entries, String domain) {
        this.tables = new SqlTableFiles(files, directory, entries);
        this.domain = domain;
    }

    public static boolean isAmong(List<String> entries) {
        return entries.contains("users" + SqlTableFiles.SUFFIX)
                || entries.contains("rosterusers" + SqlTableFiles.SUFFIX);
    }

    @Override
    public String format() {
        return "the SQL tables of ejabberd";
    }

    private BareJid account(LuaOrErlangValue row) {
        return BareJid.of(
                row.get("username").text() + "@" + row.get("server_host").textOr(domain));
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        tables.read("users", sink, row -> credentials(sink, row));
        tables.read(
                "muc_room",
                sink,
                row -> sink.room(EjabberdTerms.room(
                        BareJid.of(
                                row.get("name").text() + "@" + row.get("host").text()),
                        ErlangReader.parse(row.get("opts").text()))));
    }

    private void credentials(ImportSink sink, LuaOrErlangValue row) throws ConsoleException {
        String password = row.get("password").text();
        String serverKey = row.get("serverkey").textOr("");
        List<ScramKey> keys = new ArrayList<>();
        if (!serverKey.isEmpty()) {
            // With SCRAM, the password column holds the StoredKey. It has a prefix such as "sha256:" unless the hash
            // function is SHA-1.
            sink.attempt(
                    () -> "the password of " + account(row),
                    () -> keys.add(ScramCredentials.ofBase64(
                            row.get("salt").text(),
                            row.get("iterationcount").number(),
                            password.substring(password.indexOf(':') + 1),
                            serverKey)));
        }
        sink.account(account(row), serverKey.isEmpty() ? password : null, keys);
    }

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        tables.read("rosterusers", sink, row -> contact(sink, row));
        tables.read(
                "rostergroups",
                sink,
                row -> sink.contact(
                        account(row),
                        ImportXmlElements.rosterItem(
                                row.get("jid").text(),
                                "",
                                null,
                                false,
                                List.of(row.get("grp").text()))));
        tables.read("vcard", sink, row -> sink.vCard(account(row), xml(row, "vcard")));
        tables.read("private_storage", sink, row -> sink.privateXml(account(row), xml(row, "data")));
        readBlockLists(sink);
        readPep(sink);
        tables.read("spool", sink, row -> {
            Element message = xml(row, "xml");
            sink.offlineMessage(
                    account(row), Objects.requireNonNullElse(ImportXmlElements.delay(message), Instant.EPOCH), message);
        });
        tables.read(
                "archive_prefs",
                sink,
                row -> sink.archivePreferences(
                        account(row),
                        ImportXmlElements.archivePreferences(
                                row.get("def").text(),
                                EjabberdTerms.addresses(
                                        ErlangReader.parse(row.get("always").text())),
                                EjabberdTerms.addresses(
                                        ErlangReader.parse(row.get("never").text())))));
        tables.read("archive", sink, row -> archivedMessage(sink, row));
        tables.unread().forEach(file -> sink.skipped("the file " + file, "this kind of data is not imported"));
    }

    private static Element xml(LuaOrErlangValue row, String column) {
        String text = row.get(column).text();
        if (!text.stripLeading().startsWith("<")) {
            throw new IllegalArgumentException("the XML is compressed (ejabberd's option compress_xml) or damaged");
        }
        return Element.parse(text);
    }

    private void contact(ImportSink sink, LuaOrErlangValue row) throws ConsoleException {
        LuaOrErlangValue ask = row.get("ask");
        Element item = ImportXmlElements.rosterItem(
                row.get("jid").text(),
                row.get("nick").textOr(""),
                SUBSCRIPTIONS.getOrDefault(row.get("subscription").text(), "none"),
                ask.is("O") || ask.is("B"),
                List.of());
        // The groups are in another table. A repeated import skips that table's unchanged rows, so a changed contact
        // must keep the groups that it has.
        List<Attribute> attributes = new ArrayList<>(item.attributes());
        attributes.add(new Attribute(RosterImportExport.KEEP_GROUPS_ATTRIBUTE, "true"));
        EjabberdTerms.contact(
                sink,
                account(row),
                new Element(item.namespace(), item.name(), attributes, item.content()),
                ask.is("I") || ask.is("B"),
                row.get("askmessage").textOr(""));
    }

    private void readBlockLists(ImportSink sink) throws IOException, ConsoleException {
        Map<BareJid, String> defaults = new HashMap<>();
        Map<String, BareJid> owners = new HashMap<>();
        tables.read(
                "privacy_default_list",
                sink,
                row -> defaults.put(account(row), row.get("name").text()));
        tables.read("privacy_list", sink, row -> {
            if (row.get("name").text().equals(defaults.get(account(row)))) {
                owners.put(row.get("id").text(), account(row));
            }
        });
        tables.read("privacy_list_data", sink, row -> {
            BareJid owner = owners.get(row.get("id").text());
            boolean matchesAll =
                    row.get("match_all").is("1") || row.get("match_all").is("true");
            if (owner == null || !row.get("t").is("j") || !row.get("action").is("d") || !matchesAll) {
                throw new IllegalArgumentException(ImportXmlElements.UNSUPPORTED_PRIVACY_RULE);
            }
            sink.blocked(owner, Jid.of(row.get("value").text()));
        });
    }

    private void readPep(ImportSink sink) throws IOException, ConsoleException {
        EjabberdPepNodes nodes = new EjabberdPepNodes();
        tables.read("pubsub_node", sink, row -> {
            if (!(Jid.of(row.get("host").text()) instanceof BareJid owner)) {
                throw new IllegalArgumentException("the nodes of a publish-subscribe service are not imported");
            }
            nodes.add(row.get("nodeid").text(), owner, row.get("node").text());
        });
        tables.read(
                "pubsub_node_option",
                sink,
                row -> nodes.option(
                        row.get("nodeid").text(),
                        row.get("name").text(),
                        EjabberdTerms.optionValues(
                                ErlangReader.parse(row.get("val").text()))));
        tables.read(
                "pubsub_state",
                sink,
                row -> nodes.member(
                        row.get("nodeid").text(),
                        row.get("jid").text(),
                        AFFILIATIONS.getOrDefault(row.get("affiliation").textOr(""), "none"),
                        row.get("subscriptions").textOr("").contains("s:")));
        nodes.sendTo(sink);
        tables.read(
                "pubsub_item",
                sink,
                row -> nodes.item(
                        sink, row.get("nodeid").text(), row.get("itemid").text(), xml(row, "payload")));
    }

    /**
     * Imports one row of ejabberd's archive table. The timestamp in microseconds also serves as the message's ID. For a
     * room's message, the username column holds the room's JID.
     */
    private void archivedMessage(ImportSink sink, LuaOrErlangValue row) throws ConsoleException {
        String id = row.get("timestamp").text();
        Instant time = Instant.EPOCH.plus(Long.parseLong(id), ChronoUnit.MICROS);
        if (row.get("kind").is("groupchat")) {
            sink.roomMessage(
                    BareJid.of(row.get("username").text()),
                    id,
                    time,
                    row.get("nick").textOr(""),
                    Jid.parse(row.get("peer").text()),
                    xml(row, "xml"));
        } else {
            sink.archivedMessage(account(row), id, time, xml(row, "xml"));
        }
    }
}
