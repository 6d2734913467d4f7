# Prints the verdict of a run: each failed spec with its log, and a last line "N passed, N failed". Writes the time of each class to times.txt.
#
#   perl summary.pl RESULTS_FOLDER EXIT_CODE_OF_THE_RUNNER
use strict;
use warnings;

my ($folder, $code) = @ARGV;
my $most_details = 20;
my %entities = (lt => '<', gt => '>', amp => '&', quot => '"', apos => "'");

sub read_file {
  open(my $file, '<', "$folder/$_[0]") or return '';
  local $/;
  return scalar <$file>;
}

sub print_element {
  my ($xml, $name, $most_lines) = @_;
  my ($text) = $xml =~ m{<$name>(.*?)</$name>}s or return;
  $text =~ s/^<!\[CDATA\[(.*)\]\]>$/$1/s or $text =~ s/&(lt|gt|amp|quot|apos);/$entities{$1}/g;
  my @lines = grep { !/^\s*(at (System|Xunit)\.|--- End of)/ } split /\n/, $text;
  print '  ', substr($_, 0, 400), "\n" for splice @lines, 0, $most_lines;
}

my ($passed, @failed, %seconds) = (0);
my (undef, @specs) = split /<test /, read_file('report.xml');
for my $xml (@specs) {
  my ($tag) = $xml =~ /^([^>]*)/;
  my %spec = $tag =~ /([\w-]+)="([^"]*)"/g;
  # A filter can select soaks, which run only with --long.
  next if $spec{result} eq 'NotRun';
  $seconds{$spec{type}} += $spec{time};
  if ($spec{result} eq 'Pass') {
    $passed++;
    next;
  }

  # A skipped spec proves nothing, so it counts as failed.
  push @failed, "$spec{type}.$spec{method}";
  next if @failed > $most_details;
  print "\n$spec{result}: $failed[-1]\n";
  print_element($xml, @$_) for ['reason', 5], ['message', 40], ['stack-trace', 8], ['output', 60];
}

open(my $times, '>', "$folder/times.txt") or die "cannot write $folder/times.txt: $!";
printf $times "%6.1f s  %s\n", $seconds{$_}, $_ for sort { $seconds{$b} <=> $seconds{$a} } keys %seconds;

if (!@failed && ($code != 0 || $passed == 0)) {
  my @lines = grep { !/^passed / } split /\n/, read_file('specs.log');
  splice @lines, 0, -60 if @lines > 60;
  print "$_\n" for "The runner ended with code $code. The end of its output:", @lines;
  push @failed, 'the runner';
}

print "\nfailed: @failed\n" if @failed;
printf "%d passed, %d failed\n", $passed, scalar @failed;
exit(@failed ? 1 : 0);
