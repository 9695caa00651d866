// SPDX-License-Identifier: Apache-2.0
// Preloaded into the archive's programs. Debian's glibc and OpenSSL load modules and data from
// Debian's paths. This library gives them the bundled files and the host's CA certificates.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <iconv.h>
#include <libgen.h>
#include <locale.h>
#include <nss.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static locale_t bundled_utf8;

static locale_t libc_newlocale(int mask, const char* name, locale_t base) {
    __typeof__(newlocale)* next = dlsym(RTLD_NEXT, "newlocale");
    return next(mask, name, base);
}

// scoutctl reads the file names in a dump archive with this locale.
static void load_locale(void) {
    bundled_utf8 = libc_newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
}

// scoutctl converts dumps from UTF-16. An open converter keeps the module loaded for later calls.
static void load_converters(void) {
    iconv_open("UTF-8", "UTF-16LE");
}

// Sets the variable only during the call, so that child processes do not inherit it.
static void with_variable(const char* name, const char* value, void (*call)(void)) {
    const char* const before = getenv(name);  // glibc never frees a value
    setenv(name, value, 1);
    call();
    if (before == NULL) {
        unsetenv(name);
    } else {
        setenv(name, before, 1);
    }
}

__attribute__((constructor)) static void set_up(void) {
    prctl(PR_SET_NAME, "scoutctl");  // instead of the loader's name
    // These two are built into glibc. The host's other NSS modules belong to another C library.
    __nss_configure_lookup("hosts", "files dns");

    char* const loader = realpath("/proc/self/exe", NULL);
    const int folder = loader == NULL ? -1 : open(dirname(loader), O_PATH | O_CLOEXEC);
    free(loader);
    if (folder >= 0) {
        // glibc splits these variables at colons, which the folder's own path can contain.
        char path[32];
        snprintf(path, sizeof path, "/proc/self/fd/%d", folder);
        with_variable("GCONV_PATH", path, load_converters);
        with_variable("LOCPATH", path, load_locale);
        close(folder);
    }
}

locale_t newlocale(int mask, const char* name, locale_t base) {
    if (bundled_utf8 != NULL && mask == LC_CTYPE_MASK && base == NULL && name != NULL &&
        strcmp(name, "C.UTF-8") == 0) {
        return duplocale(bundled_utf8);
    }
    return libc_newlocale(mask, name, base);
}

// Adds the first CA bundle that the host has, unless SSL_CERT_FILE or SSL_CERT_DIR chooses the CAs.
int SSL_CTX_set_default_verify_paths(SSL_CTX* context) {
    static const char* const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Alpine
        "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
        "/etc/ssl/ca-bundle.pem",                             // SUSE
        "/etc/ssl/cert.pem",
    };
    if (getenv("SSL_CERT_FILE") == NULL && getenv("SSL_CERT_DIR") == NULL) {
        for (size_t i = 0; i < sizeof bundles / sizeof *bundles; ++i) {
            if (SSL_CTX_load_verify_file(context, bundles[i]) == 1) {
                return 1;
            }
            ERR_clear_error();
        }
    }
    __typeof__(SSL_CTX_set_default_verify_paths)* next =
        dlsym(RTLD_NEXT, "SSL_CTX_set_default_verify_paths");
    return next(context);
}
