/** Encodings of stored and transmitted data, durable files, and the pauses of listening sockets. */
@NullMarked
package org.trestle.base.io;

import org.jspecify.annotations.NullMarked;
