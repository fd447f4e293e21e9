package org.trestle.protocol.jid;

import io.netty.util.NetUtil;

/** Parses IP literals in a domainpart (RFC 7622 3.2, RFC 3986 3.2.2). An IPv4 address is parsed like a host name. */
final class IpLiteral {
    private IpLiteral() {}

    /** Returns a bracketed IPv6 address in the canonical form of RFC 5952. */
    static String bracketed(String domain) {
        int last = domain.length() - 1;
        if (domain.charAt(last) != ']' || domain.indexOf('%') >= 0) {
            throw JidParser.illegal("domain", "it is not an IPv6 address in brackets");
        }
        String inner = domain.substring(1, last);
        byte[] address = inner.indexOf(':') < 0 ? null : NetUtil.createByteArrayFromIpAddressString(inner);
        if (address == null || address.length != 16) {
            throw JidParser.illegal("domain", "it is not an IPv6 address in brackets");
        }
        return '[' + NetUtil.bytesToIpAddress(address) + ']';
    }
}
