"""A visitor's browser, which keeps every cookie until a response replaces or deletes it."""


class Browser:
    def __init__(self, lb):
        self.lb, self.cookies, self.header = lb, {}, ""

    def receive(self, set_cookie_headers):
        for header in filter(None, set_cookie_headers):
            name, _, value = header.partition(";")[0].partition("=")
            if "Max-Age=0" in header:
                self.cookies.pop(name, None)
            else:
                self.cookies[name] = value
        self.header = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
