package org.trestle.operations.floating;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * The two endpoints of a connection that a node has accepted.
 *
 * @param peer the other end of the socket, which is the proxy if there is one
 */
record TcpEndpoints(InetSocketAddress server, InetSocketAddress peer) {

    static void write(DataOutputStream out, InetSocketAddress endpoint) throws IOException {
        byte[] address = endpoint.getAddress().getAddress();
        out.writeByte(address.length);
        out.write(address);
        out.writeShort(endpoint.getPort());
    }

    static InetSocketAddress read(DataInputStream in) throws IOException {
        byte[] address = new byte[in.readUnsignedByte()];
        in.readFully(address);
        return new InetSocketAddress(InetAddress.getByAddress(address), in.readUnsignedShort());
    }
}
