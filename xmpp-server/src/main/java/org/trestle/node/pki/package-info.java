/**
 * The keys and certificates that the node presents to clients and components. This package creates, parses and
 * validates them, and contains the {@code pki} commands and their file area. It handles only values and files, not
 * streams.
 */
@NullMarked
package org.trestle.node.pki;

import org.jspecify.annotations.NullMarked;
