/**
 * The keys and certificates that the node presents to clients and components. This package creates, parses and
 * validates them, and contains the {@code pki} commands and the directory that they manage. It does not handle network
 * connections.
 */
@NullMarked
package org.trestle.node.pki;

import org.jspecify.annotations.NullMarked;
