package org.trestle.operations.migration.ejabberd;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.auth.scram.ScramKey;
import org.trestle.operations.migration.source.ByteScanner;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportSource;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.InputFiles;
import org.trestle.operations.migration.source.LuaOrErlangValue;
import org.trestle.operations.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the file that {@code ejabberdctl dump} writes. Each record is a tuple that starts with the name of its table. */
public final class MnesiaDumpSource implements ImportSource {
    /**
     * The tables that the second pass ignores without a warning: those that the first pass has imported, and indexes
     * and caches, which hold no user data.
     */
    private static final Set<String> HANDLED = Set.of(
            "tables",
            "passwd",
            "muc_room",
            "pubsub_node",
            "pubsub_state",
            "pubsub_index",
            "vcard_search",
            "caps_features",
            "roster_version",
            "reg_users_counter",
            "motd_users",
            "local_config",
            "last_activity");

    private interface RecordHandler {
        void accept(String table, LuaOrErlangValue record) throws ConsoleException;
    }

    private final InputFiles files;
    private final String name;
    private final EjabberdPepNodes nodes = new EjabberdPepNodes();
    private boolean hasPepItems;

    public MnesiaDumpSource(InputFiles files, String name) {
        this.files = files;
        this.name = name;
    }

    @Override
    public String format() {
        return "a Mnesia dump of ejabberd";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        List<LuaOrErlangValue> members = new ArrayList<>();
        read(sink, (table, record) -> {
            switch (table) {
                case "passwd" -> account(sink, EjabberdTerms.owner(record.get(1)), record.get(2));
                case "muc_room" -> sink.room(EjabberdTerms.room(EjabberdTerms.owner(record.get(1)), record.get(2)));
                case "pubsub_node" -> node(record);
                case "pubsub_state" -> {
                    if (!record.get(4).is("owner")) {
                        members.add(record);
                    }
                }
                default -> {}
            }
        });
        for (LuaOrErlangValue state : members) {
            sink.attempt(
                    () -> "a PEP affiliation",
                    () -> nodes.member(
                            state.get(2).text(),
                            EjabberdTerms.address(state.get(1).get(0)),
                            state.get(4).text(),
                            state.get(5).items().stream()
                                    .anyMatch(each -> each.get(0).is("subscribed"))));
        }
    }

    private static void account(ImportSink sink, BareJid account, LuaOrErlangValue password) throws ConsoleException {
        List<ScramKey> keys = new ArrayList<>();
        if (!password.isScalar()) {
            // Read the SCRAM iteration count from the last field. Its index varies, because later ejabberd versions
            // insert the hash function before it.
            sink.attempt(
                    () -> "the password of " + account,
                    () -> keys.add(ScramCredentials.ofBase64(
                            password.get(3).text(),
                            password.get(password.items().size() - 1).number(),
                            password.get(1).text(),
                            password.get(2).text())));
        }
        sink.account(account, password.isScalar() ? password.text() : null, keys);
    }

    private void node(LuaOrErlangValue record) {
        LuaOrErlangValue host = record.get(1).get(0);
        if (host.isScalar()) {
            throw new IllegalArgumentException("the nodes of a publish-subscribe service are not imported");
        }
        String number = record.get(2).text();
        nodes.add(number, EjabberdTerms.owner(host), record.get(1).get(1).text());
        EjabberdTerms.properties(record.get(6))
                .fields()
                .forEach((option, value) -> nodes.option(number, option, EjabberdTerms.optionValues(value)));
    }

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        Set<String> reported = new HashSet<>(HANDLED);
        read(sink, (table, record) -> {
            switch (table) {
                case "roster" -> contact(sink, record);
                case "vcard" -> sink.vCard(owner(record), EjabberdTerms.element(record.get(2), "vcard-temp"));
                case "private_storage" -> sink.privateXml(owner(record), EjabberdTerms.element(record.get(2), ""));
                case "privacy" -> privacyLists(sink, record);
                case "pubsub_item" -> hasPepItems = true;
                case "offline_msg" ->
                    sink.offlineMessage(
                            owner(record),
                            EjabberdTerms.time(record.get(2)),
                            EjabberdTerms.element(record.get(6), Namespaces.CLIENT));
                case "archive_prefs" ->
                    sink.archivePreferences(
                            owner(record),
                            ImportXmlElements.archivePreferences(
                                    record.get(2).text(),
                                    EjabberdTerms.addresses(record.get(3)),
                                    EjabberdTerms.addresses(record.get(4))));
                case "archive_msg" -> archivedMessage(sink, record);
                default -> {
                    if (reported.add(table)) {
                        sink.skipped("the table " + table, "this kind of data is not imported");
                    }
                }
            }
        });
        nodes.sendTo(sink);
        if (hasPepItems) {
            readPepItems(sink);
        }
    }

    /**
     * Reads the PEP items in a pass of their own. They must follow the vCards and the private XML (see
     * {@link ImportSink#pepNode}), but a dump has its tables in no particular order.
     */
    private void readPepItems(ImportSink sink) throws IOException, ConsoleException {
        read(sink, (table, record) -> {
            if (table.equals("pubsub_item")) {
                nodes.item(
                        sink,
                        record.get(2).text(),
                        record.get(1).get(0).text(),
                        EjabberdTerms.element(record.get(5).get(0), ""));
            }
        });
    }

    private static BareJid owner(LuaOrErlangValue record) {
        return EjabberdTerms.owner(record.get(1));
    }

    private static void contact(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        LuaOrErlangValue ask = record.get(6);
        Element item = ImportXmlElements.rosterItem(
                EjabberdTerms.address(record.get(3)),
                record.get(4).text(),
                record.get(5).text(),
                ask.is("out") || ask.is("both"),
                EjabberdTerms.optionValues(record.get(7)));
        EjabberdTerms.contact(
                sink,
                owner(record),
                item,
                ask.is("in") || ask.is("both"),
                record.get(8).textOr(""));
    }

    private static void privacyLists(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        for (LuaOrErlangValue list : record.get(3).items()) {
            for (LuaOrErlangValue rule : list.get(1).items()) {
                if (record.get(2).is(list.get(0).text())
                        && rule.get(1).is("jid")
                        && rule.get(3).is("deny")
                        && rule.get(5).is("true")) {
                    sink.blocked(owner(record), Jid.of(EjabberdTerms.address(rule.get(2))));
                } else {
                    sink.skipped("a privacy rule of " + owner(record), ImportXmlElements.UNSUPPORTED_PRIVACY_RULE);
                }
            }
        }
    }

    private static void archivedMessage(ImportSink sink, LuaOrErlangValue record) throws ConsoleException {
        String id = record.get(2).text();
        Instant time = EjabberdTerms.time(record.get(3));
        Element message = EjabberdTerms.element(record.get(6), Namespaces.CLIENT);
        if (record.get(8).is("groupchat")) {
            sink.roomMessage(
                    owner(record),
                    id,
                    time,
                    record.get(7).text(),
                    Jid.parse(EjabberdTerms.address(record.get(4))),
                    message);
        } else {
            sink.archivedMessage(owner(record), id, time, message);
        }
    }

    private void read(ImportSink sink, RecordHandler handler) throws IOException, ConsoleException {
        try (ErlangReader reader = new ErlangReader(new ByteScanner(name, files.open(name)))) {
            for (LuaOrErlangValue next = reader.next(); next != null; next = reader.next()) {
                LuaOrErlangValue record = next;
                sink.attempt(
                        () -> name + ", line " + reader.line(),
                        () -> handler.accept(record.get(0).text(), record));
            }
        }
    }
}
