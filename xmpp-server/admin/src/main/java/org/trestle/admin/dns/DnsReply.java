package org.trestle.admin.dns;

import java.net.InetSocketAddress;
import java.util.List;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * The reply of one resolver to one query.
 *
 * @param records the records of the requested type, without aliases
 * @param aliased whether the name is an alias (CNAME)
 * @param seconds how long the reply may be cached
 */
public record DnsReply(
        InetSocketAddress server, Kind kind, List<Record> records, boolean aliased, long seconds, String describe) {

    /** The kinds of reply. */
    public enum Kind {
        FOUND,
        /** The name does not exist or has no record of this type. */
        NOTHING,
        /** The resolver returned an error. */
        FAILED,
        /** The resolver did not answer. */
        SILENT
    }

    static DnsReply of(InetSocketAddress server, int type, Message answer) {
        int code = answer.getRcode();
        if (code != Rcode.NOERROR && code != Rcode.NXDOMAIN) {
            return new DnsReply(server, Kind.FAILED, List.of(), false, 0, Rcode.string(code));
        }
        List<Record> all = answer.getSection(Section.ANSWER);
        List<Record> found =
                all.stream().filter(record -> record.getType() == type).toList();
        boolean aliased = all.stream().anyMatch(record -> record.getType() == Type.CNAME);
        if (found.isEmpty()) {
            long ttl = answer.getSection(Section.AUTHORITY).stream()
                    .filter(SOARecord.class::isInstance)
                    .mapToLong(soa -> Math.min(soa.getTTL(), ((SOARecord) soa).getMinimum()))
                    .findFirst()
                    .orElse(0);
            String describe = code == Rcode.NXDOMAIN ? "NXDOMAIN" : "no " + Type.string(type) + " record";
            return new DnsReply(server, Kind.NOTHING, List.of(), aliased, ttl, describe);
        }
        long ttl = found.stream().mapToLong(Record::getTTL).max().orElse(0);
        return new DnsReply(server, Kind.FOUND, found, aliased, ttl, found.size() + " records");
    }

    static DnsReply silent(InetSocketAddress server) {
        return new DnsReply(server, Kind.SILENT, List.of(), false, 0, "no answer");
    }

    public boolean answered() {
        return kind == Kind.FOUND || kind == Kind.NOTHING;
    }

    /** Formats a name without its trailing dot. */
    public static String describe(Object name) {
        String text = name.toString();
        return text.length() > 1 && text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    }

    /** Parses a name as absolute, whether or not it ends in a dot. */
    public static Name name(String text) {
        return Name.fromConstantString(text.endsWith(".") ? text : text + ".");
    }
}
