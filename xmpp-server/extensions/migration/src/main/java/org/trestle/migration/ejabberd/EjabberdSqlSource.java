package org.trestle.migration.ejabberd;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the tables of ejabberd's SQL database from a directory of JSON files. */
public final class EjabberdSqlSource implements ImportSource {
    private static final Map<String, String> SUBSCRIPTIONS = Map.of("N", "none", "B", "both", "T", "to", "F", "from");
    private static final Map<String, String> AFFILIATIONS =
            Map.of("n", "none", "o", "owner", "p", "publisher", "u", "publish-only", "m", "member", "c", "outcast");

    /** The values of the column {@code type}, which the table {@code users} has since ejabberd 25.03. */
    private static final Map<String, String> PASSWORD_TYPES =
            Map.of("1", "plain", "2", "sha", "3", "sha256", "4", "sha512");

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
        EjabberdAccounts accounts = new EjabberdAccounts();
        tables.read("users", sink, row -> accounts.add(sink, account(row), row, account -> credentials(account, row)));
        tables.read("private_storage", sink, row -> {
            // The second pass reads the other rows, and reports their unknown columns.
            row.markRead();
            if (row.get("data").textOr("").contains(ImportXmlElements.EJABBERD_BAN)
                    && ImportXmlElements.isBan(xml(row, "data"))) {
                accounts.ban(sink, account(row));
            }
        });
        accounts.sendTo(sink);
        tables.read("muc_room", sink, row -> {
            row.leaveOut("server_host");
            EjabberdRoom.send(
                    sink,
                    BareJid.of(row.get("name").text() + "@" + row.get("host").text()),
                    row.decode("opts", ErlangReader::parse));
        });
    }

    private static void credentials(ImportedAccount account, LuaOrErlangValue row) {
        String type = Long.toString(row.get("type").numberOr(0));
        String password = row.get("password").textOr("");
        String serverKey = row.get("serverkey").textOr("");
        String salt = row.get("salt").textOr("");
        long iterations = row.get("iterationcount").numberOr(0);
        String hash = PASSWORD_TYPES.getOrDefault(type, "of type " + type);
        if (type.equals("0")) {
            // Without a type, the StoredKey has a prefix such as "sha256:" unless the hash function is SHA-1.
            int colon = password.indexOf(':');
            hash = serverKey.isEmpty() ? "plain" : colon < 0 ? "sha" : password.substring(0, colon);
        }
        if (hash.equals("plain") && serverKey.isEmpty() && salt.isEmpty() && iterations == 0) {
            account.setPassword(password);
        } else if (serverKey.isEmpty()) {
            throw new IllegalArgumentException("it is neither in plain text nor a SCRAM key");
        } else {
            String storedKey = password.substring(password.indexOf(':') + 1);
            account.addKey(ScramCredentials.requireHash(
                    ScramCredentials.ofBase64(salt, iterations, storedKey, serverKey), hash));
        }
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
                                false,
                                List.of(row.get("grp").text()))));
        tables.read("vcard", sink, row -> sink.vCard(account(row), xml(row, "vcard")));
        tables.read("private_storage", sink, row -> {
            row.leaveOut("namespace");
            sink.privateXml(account(row), xml(row, "data"));
        });
        readBlockLists(sink);
        readPep(sink);
        tables.read("spool", sink, row -> {
            row.leaveOut("seq");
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
                                EjabberdTerms.addresses(row.decode("always", ErlangReader::parse)),
                                EjabberdTerms.addresses(row.decode("never", ErlangReader::parse)))));
        tables.read("archive", sink, row -> archivedMessage(sink, row));
        readGroups(sink);
        tables.unread().forEach(file -> sink.skipped("the file " + file, ImportXmlElements.UNSUPPORTED_DATA));
    }

    private void readGroups(ImportSink sink) throws IOException, ConsoleException {
        EjabberdGroups groups = new EjabberdGroups();
        tables.read(
                "sr_group",
                sink,
                row -> groups.add(
                        sink,
                        row.get("name").text(),
                        row.get("server_host").textOr(domain),
                        row.decode("opts", ErlangReader::parse)));
        tables.read(
                "sr_user",
                sink,
                row -> groups.member(
                        sink,
                        row.get("grp").text(),
                        row.get("server_host").textOr(domain),
                        row.get("jid").text()));
        groups.sendTo(sink);
    }

    /** Returns the meaning of a column's code, or the code itself if it is unknown. */
    private static String decode(Map<String, String> meanings, LuaOrErlangValue column) {
        return meanings.getOrDefault(column.text(), column.text());
    }

    private static Element xml(LuaOrErlangValue row, String column) {
        String text = row.get(column).text();
        if (!text.stripLeading().startsWith("<")) {
            throw new IllegalArgumentException("the XML is compressed (ejabberd's option compress_xml) or damaged");
        }
        return Element.parse(text);
    }

    private void contact(ImportSink sink, LuaOrErlangValue row) throws ConsoleException {
        row.leaveOut("server", "subscribe", "type");
        String ask = row.get("ask").oneOf("N", "O", "I", "B");
        Element item = ImportXmlElements.rosterItem(
                row.get("jid").text(),
                row.get("nick").textOr(""),
                decode(SUBSCRIPTIONS, row.get("subscription")),
                ask.equals("O") || ask.equals("B"),
                row.get("approved").flagOr(false),
                List.of());
        // The groups are in another table. A repeated import skips that table's unchanged rows, so a changed contact
        // must keep the groups that it has.
        List<Attribute> attributes = new ArrayList<>(item.attributes());
        attributes.add(new Attribute(RosterImportExport.KEEP_GROUPS_ATTRIBUTE, "true"));
        EjabberdTerms.contact(
                sink,
                account(row),
                new Element(item.namespace(), item.name(), attributes, item.content()),
                ask.equals("I") || ask.equals("B"),
                row.get("askmessage").textOr(""));
    }

    private void readBlockLists(ImportSink sink) throws IOException, ConsoleException {
        Map<BareJid, String> defaults = new HashMap<>();
        Map<String, BareJid> owners = new HashMap<>();
        tables.read("privacy_default_list", sink, row -> {
            BareJid account = account(row);
            String name = row.get("name").text();
            sink.memory().retain(ImportMemory.ENTRY_BYTES, account.toString(), name);
            defaults.put(account, name);
        });
        tables.read("privacy_list", sink, row -> {
            String id = row.get("id").text();
            if (row.get("name").text().equals(defaults.get(account(row)))) {
                sink.memory().retain(ImportMemory.ENTRY_BYTES, id, account(row).toString());
                owners.put(id, account(row));
            }
        });
        tables.read("privacy_list_data", sink, row -> {
            BareJid owner = owners.get(row.get("id").text());
            row.leaveOut("ord", "match_iq", "match_message", "match_presence_in", "match_presence_out");
            boolean matchesAll = row.get("match_all").flagOr(false);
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
            row.leaveOut("parent", "plugin", "type");
            nodes.add(sink, row.get("nodeid").text(), owner, row.get("node").text());
        });
        tables.read(
                "pubsub_node_option",
                sink,
                row -> nodes.option(
                        sink,
                        row.get("nodeid").text(),
                        row.get("name").text(),
                        EjabberdTerms.optionValues(row.decode("val", ErlangReader::parse))));
        tables.read("pubsub_state", sink, row -> {
            row.leaveOut("stateid");
            String subscriptions = row.get("subscriptions").textOr("");
            if (!subscriptions.matches("(s:[^,]*,?)*")) {
                sink.skippedField("the table pubsub_state", "for pending subscriptions", row.get("jid")::text);
            }
            nodes.member(
                    sink,
                    row.get("nodeid").text(),
                    row.get("jid").text(),
                    row.get("affiliation").isEmpty() ? "none" : decode(AFFILIATIONS, row.get("affiliation")),
                    subscriptions.contains("s:"));
        });
        nodes.sendTo(sink);
        tables.read("pubsub_item", sink, row -> {
            row.leaveOut("publisher", "creation", "modification");
            nodes.item(sink, row.get("nodeid").text(), row.get("itemid").text(), xml(row, "payload"));
        });
    }

    /**
     * Imports one row of ejabberd's archive table. The timestamp in microseconds also serves as the message's ID. For a
     * room's message, the username column holds the room's JID.
     */
    private void archivedMessage(ImportSink sink, LuaOrErlangValue row) throws ConsoleException {
        String id = row.get("timestamp").text();
        Instant time = Instant.EPOCH.plus(Long.parseLong(id), ChronoUnit.MICROS);
        row.leaveOut("id", "server_host", "peer", "bare_peer", "txt", "nick", "origin_id");
        if (row.get("kind").oneOf("chat", "groupchat").equals("groupchat")) {
            sink.roomMessage(
                    BareJid.of(row.get("username").text()),
                    new ImportedRoomMessage(
                            id,
                            time,
                            row.get("nick").textOr(""),
                            Jid.parse(row.get("peer").text()),
                            false,
                            xml(row, "xml")));
        } else {
            sink.archivedMessage(account(row), id, time, xml(row, "xml"));
        }
    }
}
