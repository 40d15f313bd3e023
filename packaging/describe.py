#!/usr/bin/env python3
"""Manual pages and completions (bash, zsh, fish) out of what the programs say by --help, so that they cannot go stale.

    packaging/describe.py --bin build/release/bin --out build/release/packaging

What a flag's help cannot say stands in packaging/man/PROGRAM.roff and is put behind the flags.
"""
import argparse
import pathlib
import re
import subprocess

PROGRAMS = ("bellwether-node", "bellwether-producer", "bellwetherctl", "bellwether-bench")
HERE = pathlib.Path(__file__).resolve().parent
TYPE = re.compile(r":(INT|UINT|FLOAT|POSITIVE|NONNEGATIVE|NUMBER|TEXT|DIR|FILE|PATH[^ ]*|\{(?P<choices>[^}]*)\})( in \[[^\]]*\])?")
NOISE = re.compile(r" (REQUIRED|\.\.\.|\(Env:[A-Z_]+\)|(Needs|Excludes):( --?[a-zA-Z-]+| [A-Z]+)+)")


class Flag:
    def __init__(self, spec, text):
        names, _, rest = spec.partition(" ")
        self.names = names.split(",")
        self.text = text
        self.environment = (re.search(r"\(Env:([A-Z_]+)\)", rest) or [None, ""])[1]
        rest = NOISE.sub("", " " + rest).strip()
        found = TYPE.search(rest)
        self.choices = found["choices"].split("|" if "|" in found["choices"] else ",") if found and found["choices"] else []
        rest = TYPE.sub("", rest)
        self.value, _, self.default = re.sub(r" x \d+", "", rest).partition("=")  # no value: it is a switch

    @property
    def long(self):
        return next(name for name in self.names if name.startswith("--"))

    def takes(self):
        if self.choices:
            return "choices"
        return {"FILE": "file", "PROGRAM": "file", "DIR": "directory", "HOST:PORT": "member"}.get(self.value, "text" if self.value else "")


class Command:
    def __init__(self, program, *words):
        self.name = " ".join((program.name, *words))
        said = subprocess.run([program, *words, "--help"], capture_output=True, text=True, check=True).stdout.splitlines()
        self.what = said[0]
        self.flags, self.positionals, self.commands, footer = [], [], [], []
        column = next(len(found[0]) for line in said if (found := re.match(r"  -h,--help +", line)))  # of all descriptions
        part = None
        for number, line in enumerate(said[1:], start=1):
            if re.fullmatch(r"[A-Z][\w -]+:", line) and said[number + 1].split()[0] not in PROGRAMS:  # not an example
                part = line[:-1]
            elif line.startswith("Usage:"):
                self.usage = line.removeprefix("Usage: ")
            elif part and line.startswith("  "):
                if said[number + 1:] and said[number + 1].startswith(" " * column):
                    spec, text = line.strip(), said[number + 1].strip()
                elif line.startswith(" " * column):
                    continue
                else:
                    spec, text = line[:column].strip(), line[column:]
                if spec.startswith("-"):
                    self.flags.append(Flag(spec, text))
                elif part == "Positionals":
                    self.positionals.append((NOISE.sub("", " " + TYPE.sub("", spec)).strip(), text))
                else:
                    self.commands.append(Command(program, spec))
            elif line or footer:
                part = None
                footer.append(line)
        self.footer = "\n".join(footer).strip("\n")

    def takes_directory(self):
        return any(name.startswith("DIR") for name, _ in self.positionals)


# ---- manual pages
def roff(text):
    return re.sub(r"^([.'])", r"\\&\1", text.replace("\\", "\\e").replace("-", "\\-"), flags=re.MULTILINE)


def sentence(text):
    return text[:1].upper() + text[1:]


def roff_flag(flag):
    names = ", ".join(f"\\fB{roff(name)}\\fR" for name in flag.names)
    value = f" \\fI{roff(flag.value)}\\fR" if flag.value else ""
    more = []
    if flag.choices:
        more.append("one of " + (" | " if "," in "".join(flag.choices) else ", ").join(flag.choices))
    if flag.default:
        more.append(f"default: {flag.default}")
    if flag.environment:
        more.append(f"environment: {flag.environment}")
    extra = f" ({'; '.join(more)})" if more else ""
    return f".TP\n{names}{value}\n{roff(sentence(flag.text) + extra)}\n"


def roff_footer(text):
    """Paragraphs; what is indented is printed as it is."""
    out = []
    for block in text.split("\n\n"):
        out.append(".PP\n.nf\n" + roff(block) + "\n.fi\n" if block.startswith("  ") else ".PP\n" + roff(block) + "\n")
    return "".join(out)


def man(command, version, agent=None):
    own = HERE / "man" / f"{command.name}.roff"
    page = (f'.TH {command.name.upper()} 1 "" "Bellwether {version}" "User Commands"\n.SH NAME\n'
            f"{roff(command.name)} \\- {roff(command.what.rstrip('.')[:1].lower() + command.what.rstrip('.')[1:])}\n"
            f".SH SYNOPSIS\n\\fB{roff(command.name)}\\fR {roff(command.usage.removeprefix(command.name).strip())}\n"
            f".SH DESCRIPTION\n{roff(command.what)}\n")
    page += ".SH OPTIONS\n" + "".join(map(roff_flag, command.flags))
    if command.commands:
        page += ".SH COMMANDS\n"
        for sub in command.commands:
            words = " ".join([sub.name.split()[1], *(name for name, _ in sub.positionals)])
            page += f".SS {roff(words)}\n{roff(sentence(sub.what))}.\n"
            page += "".join(f".TP\n\\fI{roff(name)}\\fR\n{roff(sentence(text))}\n" for name, text in sub.positionals)
            page += "".join(roff_flag(flag) for flag in sub.flags if flag.long != "--help")
    page += ".SH NOTES\n" + roff_footer(command.footer).removeprefix(".PP\n") if command.footer else ""
    if agent:
        page += f".SH AGENT\n{roff(agent.what)}\nWith \\fB\\-\\-agent\\fR, only these flags apply.\n"
        page += "".join(map(roff_flag, agent.flags)) + roff_footer(agent.footer)
    page += own.read_text() if own.exists() else ""
    others = ", ".join(f"\\fB{roff(name)}\\fR(1)" for name in PROGRAMS if name != command.name)
    return page + f".SH SEE ALSO\n{others}\n"


# ---- bash
BASH = """# bash completion for {name}, made from its --help
_{function}() {{
  local current=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD-1]}} flags command= word
  COMPREPLY=()
  [[ $before == = ]] && before=${{COMP_WORDS[COMP_CWORD-2]}}
  [[ $current == = ]] && current=
{find}  case $command:$before in
{values}  esac
  case $command in
{words}  esac
}}
complete -o bashdefault -F _{function} {name}
"""
TAKES = {"file": "compgen -f --", "directory": "compgen -d --", "member": "compgen -A hostname --"}


def bash(command):
    function = command.name.replace("-", "_")
    every = [("", command)] + [(sub.name.split()[1], sub) for sub in command.commands]
    find = ""
    if command.commands:
        names = "|".join(name for name, _ in every if name)
        find = f"  for word in \"${{COMP_WORDS[@]:1:COMP_CWORD-1}}\"; do\n    case $word in {names}) command=$word; break ;; esac\n  done\n"
    values = words = ""
    for name, each in every:
        for flag in each.flags:
            if flag.takes():
                offer = f'compgen -W "{" ".join(flag.choices)}" --' if flag.choices else TAKES.get(flag.takes())
                offer = f'mapfile -t COMPREPLY < <({offer} "$current"); ' if offer else ""
                values += f"    {name}:{flag.long}) {offer}return ;;\n"
        flags = " ".join(flag.long for flag in each.flags)
        first = " ".join(sub.name.split()[1] for sub in each.commands)
        words += f'    {name or chr(39) * 2})\n      flags="{flags}"\n'
        other = f'compgen -W "{first}" --' if first else "compgen -d --" if each.takes_directory() else None
        words += "      if [[ $current == -* ]]; then mapfile -t COMPREPLY < <(compgen -W \"$flags\" -- \"$current\")\n"
        words += f'      else mapfile -t COMPREPLY < <({other} "$current"); fi ;;\n' if other else "      fi ;;\n"
    return BASH.format(name=command.name, function=function, find=find, values=values, words=words)


# ---- zsh
def zsh_text(text):
    return text.replace("'", "'\\''").replace("[", "\\[").replace("]", "\\]").replace(":", "\\:")


def zsh_flags(command):
    out = []
    for flag in command.flags:
        action = {"choices": f"({' '.join(flag.choices)})", "file": "_files", "directory": "_files -/", "member": "_hosts"}.get(flag.takes(), "")
        value = f":{zsh_text(flag.value)}:{action}" if flag.value else ""
        out.append(f"'*{flag.long}[{zsh_text(flag.text)}]{value}'")
    return out


def zsh(command):
    function = "_" + command.name
    if not command.commands:
        return f"#compdef {command.name}\n_arguments \\\n  " + " \\\n  ".join(zsh_flags(command)) + "\n"
    described = "\n".join(f"    '{sub.name.split()[1]}:{zsh_text(sub.what)}'" for sub in command.commands)
    cases = "".join(f"    {sub.name.split()[1]})\n      _arguments " + " ".join(zsh_flags(sub)) +
                    (" '*:directory:_files -/'" if sub.takes_directory() else "") + " ;;\n" for sub in command.commands)
    return (f"#compdef {command.name}\n{function}() {{\n  local -a commands=(\n{described}\n  )\n"
            "  local line state\n  _arguments -C " + " ".join(zsh_flags(command)) + " '1:command:->command' '*::argument:->argument'\n"
            "  case $state in\n    command) _describe command commands ;;\n    argument)\n  case $line[1] in\n"
            f"{cases}  esac ;;\n  esac\n}}\n{function} \"$@\"\n")


# ---- fish
def fish(command):
    def quoted(text):
        return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"

    out = [f"# fish completion for {command.name}, made from its --help", f"complete -c {command.name} -f"]
    names = " ".join(sub.name.split()[1] for sub in command.commands)
    for sub in command.commands:
        out.append(f"complete -c {command.name} -n '__fish_use_subcommand' -a {sub.name.split()[1]} -d {quoted(sub.what)}")
    for each in [command, *command.commands]:
        where = ""
        if command.commands:
            where = " -n " + (quoted(f"__fish_seen_subcommand_from {each.name.split()[1]}") if each is not command
                              else quoted(f"not __fish_seen_subcommand_from {names}"))
        for flag in each.flags:
            takes = {"choices": f" -x -a {quoted(' '.join(flag.choices))}", "file": " -r -F", "directory": " -x -a '(__fish_complete_directories)'",
                     "member": " -x -a '(__fish_print_hostnames)'", "text": " -x", "": ""}[flag.takes()]
            short = "".join(f" -s {name[1:]}" for name in flag.names if name[1:2] != "-")
            out.append(f"complete -c {command.name}{where}{short} -l {flag.long[2:]}{takes} -d {quoted(flag.text)}")
        if each.takes_directory():
            out.append(f"complete -c {command.name}{where} -a '(__fish_complete_directories)'")
    return "\n".join(out) + "\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--out", type=pathlib.Path, required=True)
    arguments = parser.parse_args()
    version = subprocess.run([arguments.bin / PROGRAMS[0], "--version"], capture_output=True, text=True, check=True).stdout.split()[1]
    for name in PROGRAMS:
        command = Command((arguments.bin / name).resolve())
        agent = Command((arguments.bin / name).resolve(), "--agent") if name == "bellwether-node" else None
        page = man(command, version, agent)
        # A configuration file can turn --agent on, so the completions offer the flags of both roles.
        known = {flag.long for flag in command.flags}
        command.flags += [flag for flag in (agent.flags if agent else []) if flag.long not in known]
        for file, text in {f"man/{name}.1": page, f"bash/{name}": bash(command),
                           f"zsh/_{name}": zsh(command), f"fish/{name}.fish": fish(command)}.items():
            path = arguments.out / file
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)


if __name__ == "__main__":
    main()
