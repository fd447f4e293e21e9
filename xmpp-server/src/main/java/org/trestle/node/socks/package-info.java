/**
 * The SOCKS5 proxy for file transfers between clients (XEP-0065). It shares the node's HTTPS ports. It only joins two
 * incoming connections, and never opens one.
 */
@NullMarked
package org.trestle.node.socks;

import org.jspecify.annotations.NullMarked;
