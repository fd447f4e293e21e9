/** Limits the memory that peers can occupy with incomplete input and unread responses, per connection and per node. */
@NullMarked
package org.trestle.net.buffer;

import org.jspecify.annotations.NullMarked;
