// Preloaded into QEMU. GnuTLS renews a session's key after 2^24 records, about 32 GiB; this does it every 4 MiB.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <sys/types.h>

enum { GNUTLS_E_AGAIN = -28, BYTES_PER_KEY = 4 << 20 };

ssize_t gnutls_record_send(void *session, const void *data, size_t size) {
    static _Thread_local size_t sent_with_key;
    ssize_t (*send)(void *, const void *, size_t) = dlsym(RTLD_NEXT, "gnutls_record_send");
    int (*renew)(void *, unsigned) = dlsym(RTLD_NEXT, "gnutls_session_key_update");

    ssize_t sent = send(session, data, size);
    if (sent > 0 && (sent_with_key += sent) >= BYTES_PER_KEY) {
        sent_with_key = 0;
        while (renew(session, 0) == GNUTLS_E_AGAIN) {}
        fputs("the key is renewed\n", stderr);
    }
    return sent;
}
